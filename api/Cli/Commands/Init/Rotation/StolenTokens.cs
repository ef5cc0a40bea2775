using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Praetor.Api.Client;
using Praetor.Api.Hosting.Gossip;
using Praetor.Core.Acl;

namespace Praetor.Api.Cli.Commands.Init.Rotation;

/// <summary>Lists the tokens that an evicted host has or may have, and that still work. A list that is not whole says so.</summary>
/// <param name="api">The cluster, after the eviction has deleted the tokens of agents.</param>
/// <param name="program">The name of this program.</param>
/// <param name="members">All other members.</param>
/// <param name="older">The live tokens from before the eviction.</param>
internal sealed class StolenTokens(ClusterApi api, string program, List<ListedMember> members, List<LiveToken> older)
{
    public const int MaxListed = 100;

    /// <summary>Each service costs the servers a search of all tokens.</summary>
    private const int MaxServices = 200;

    private const int MaxDescription = 80;

    /// <summary>Returns the index of the newest token. Keep it before the eviction creates any.</summary>
    public static long NewestOf(List<LiveToken> live) => live.Select(static token => token.Index).DefaultIfEmpty().Max();

    /// <summary>Returns the tokens up to that index that have a secret to steal.</summary>
    public static List<LiveToken> UpTo(long newest, List<LiveToken> live) =>
        live.FindAll(token => token.Index <= newest && token.Accessor != AclBuiltIn.AnonymousAccessor);

    public static async Task<StolenTokens> OfAsync(ClusterApi api, string program, List<ListedMember> members, long newest) =>
        new(api, program, members, UpTo(newest, await api.TokensAsync()));

    /// <summary>Returns the lines for a server, which has had all tokens.</summary>
    public List<string> OfServer(long newest)
    {
        if (older.Count == 0)
            return ["  None of the tokens that it has known works any more."];
        // Management tokens come first, so that the cut of a long list does not hide them.
        List<LiveToken> byDanger = [.. older.OrderByDescending(static token => token.IsManagement)];
        List<string> lines = ["  It has known these tokens, which work until you delete them:", .. Cut(byDanger, OthersOf)];
        if (older.Count > MaxListed)
        {
            lines.Add($"    All of them: {program} acl token list -format=json | jq -r '.[] "
                + $"| select(.CreateIndex <= {newest} and .AccessorID != \"{AclBuiltIn.AnonymousAccessor}\") | .AccessorID'");
        }

        return lines;
    }

    /// <summary>Returns the lines for a client: the tokens that it has reported, and if those may not be all, the candidates.</summary>
    public async Task<List<string>> OfClientAsync(UsedSecrets used, string[] services)
    {
        HashSet<string> held = [.. used.TokenHoldings.Select(static holding => holding.Mark)];
        List<string> lines = [.. older.Where(token => held.Contains(token.Mark))
            .Select(token => $"    The token with the accessor {token.Accessor} works.{OthersOf(token)}")];
        if (!used.MayHoldMore || older.Count == 0)
            return lines;
        lines.Add("    This list is not whole: the host could not report all its tokens.");
        (Dictionary<string, List<string>> writers, List<string> unsearched) = await WritersAsync(services);
        // What agents use and the host had is replaced by now. The narrowest tokens are the likeliest.
        HashSet<string> known = [.. held, .. members.SelectMany(static member => member.Secrets.Tokens.Values)];
        List<LiveToken> candidates = [.. older.Where(token => writers.ContainsKey(token.Accessor) && !known.Contains(token.Mark))
            .OrderBy(static token => token.IsManagement).ThenBy(token => writers[token.Accessor].Count)];
        if (candidates.Count > 0)
            lines.Add("    These tokens may write its services, so it may have them. Other hosts may use them, too:");
        lines.AddRange(Cut(candidates, token => $" for {TokenHolders.Some(writers[token.Accessor])}"));
        if (unsearched.Count > 0)
            lines.Add($"    No tokens were searched for: {TokenHolders.Some(unsearched)}");
        lines.Add($"    Look for others in: {program} acl token list");
        return lines;
    }

    private static IEnumerable<string> Cut(List<LiveToken> tokens, Func<LiveToken, string> detail)
    {
        foreach (LiveToken token in tokens.Take(MaxListed))
        {
            string text = token.Description;
            string description = text.Length > MaxDescription ? $"{text[..MaxDescription]}..." : text;
            string warning = token.IsManagement ? " (a management token: replace it first, as rotate tokens -all does for yours)" : "";
            yield return $"      {token.Accessor} \"{CliOutput.Plain(description)}\"{detail(token)}{warning}";
        }

        if (tokens.Count > MaxListed)
            yield return $"      and {tokens.Count - MaxListed} more";
    }

    private string OthersOf(LiveToken token)
    {
        List<string> others =
            [.. members.Where(each => !each.HasLeft && each.Secrets.HeldTokens.Contains(token.Mark)).Select(static each => each.Name)];
        return others.Count > 0 ? $" It is also held by {TokenHolders.Some(others)}." : "";
    }

    /// <summary>Returns, by accessor, the services that a token may write. A registration and a proxy need that right.</summary>
    private async Task<(Dictionary<string, List<string>> Writers, List<string> Unsearched)> WritersAsync(string[] services)
    {
        Dictionary<string, List<string>> writers = [];
        List<string> unsearched = [.. services.Skip(MaxServices)];
        foreach (string service in services.Take(MaxServices))
        {
            List<string>? accessors = await WritersOfAsync(service);
            if (accessors is null)
                unsearched.Add(service);
            foreach (string accessor in accessors ?? [])
                writers[accessor] = [.. writers.GetValueOrDefault(accessor, []), service];
        }

        return (writers, unsearched);
    }

    /// <summary>Null if the servers do not tell. That must not stop an eviction.</summary>
    private async Task<List<string>?> WritersOfAsync(string service)
    {
        List<string> accessors = [];
        var question = new JsonObject { ["Who"] = true, ["Resource"] = "service", ["Segment"] = service, ["Access"] = "write" };
        while (true)
        {
            byte[] body = Encoding.UTF8.GetBytes(question.ToJsonString());
            using JsonDocument? page = (await api.SendAsync(HttpMethod.Post, "/v1/acl/explain", body)).ReadJson(out _);
            if (page is null)
                return null;
            accessors.AddRange(page.RootElement.Field("Who").Elements().Select(static holder => holder.Text("ID")));
            if (page.RootElement.Text("After") is not [_, ..] after)
                return accessors;
            question["After"] = after;
        }
    }
}
