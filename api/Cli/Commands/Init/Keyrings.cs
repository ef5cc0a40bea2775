using System.Text;
using Praetor.Api.Client;

namespace Praetor.Api.Cli.Commands.Init;

/// <summary>
/// Reads and changes the keyrings of all pools for a change. A datacenter that is left out is not asked. A skipped member is, so that it
/// stays in gossip if it can, but only until it fails once.
/// </summary>
internal sealed class Keyrings(Change change)
{
    private const string Route = "/v1/internal/keyring";

    /// <summary>The skipped members that have failed, as NODE.DC.</summary>
    private readonly HashSet<string> _unanswered = [];

    /// <summary>Returns the key that most members of this datacenter send with; null if gossip is not encrypted.</summary>
    public async Task<string?> CurrentAsync()
    {
        if (!await change.Api.IsEncryptedAsync())
            return null;
        string? key = null;
        // This also waits for a member that has just stopped, and still counts as alive.
        await change.UntilAsync(async () =>
        {
            KeyringAnswer own = await SendAsync(HttpMethod.Get, TargetOf(isGlobal: false));
            key = own.Pools.FirstOrDefault()?.Primary;
            return await ComplaintAsync(own);
        });
        return key;
    }

    /// <summary>Returns the keys of the LAN pools, by datacenter. It lacks those that cannot be listed, and adds a note on them.</summary>
    public async Task<ILookup<string, string>> ByDatacenterAsync()
    {
        KeyringAnswer all = (await change.Others.MembersAsync()).Count == 0 ? new([], []) : await RunAsync(HttpMethod.Get);
        if ((all.Error ?? all.Failures.Find(each => all.Pools.Count == 0 || each.Node == KeyringFailure.All)?.Reason) is { } error)
            change.Notes.Add($"The gossip keys in other datacenters' files were not all checked: {CliOutput.Plain(error)}");
        return (from pool in all.Pools where !pool.IsWan from key in pool.Keys select (pool.Datacenter, Key: key))
            .ToLookup(static each => each.Datacenter, static each => each.Key);
    }

    /// <summary>True if a server of a datacenter counts as alive in the WAN pool, and does not answer there.</summary>
    public async Task<bool> IsMuteInWanAsync(string datacenter) =>
        (await RunAsync(HttpMethod.Get)).Failures.Exists(each => each.IsWan && each.Datacenter == datacenter
            && !change.Skipped.Contains(each.Name));

    /// <summary>Installs a key, and has all members send with it.</summary>
    public Task UseAsync(string key) => change.UntilAsync(() => TryUseAsync(key));

    /// <summary>Ends when the keyrings show no other key. A member may have returned meanwhile.</summary>
    public Task RemoveOthersAsync(string key) => change.UntilAsync(async () =>
    {
        if (await TryUseAsync(key) is { } unused)
            return unused;
        KeyringAnswer all = await RunAsync(HttpMethod.Get);
        if (await ComplaintAsync(all) is { } unlisted)
            return unlisted;
        return OthersIn(all, key) is [_, ..] others ? await TryRemoveAsync(others) ?? "A keyring still has an old key." : null;
    });

    private static string[] OthersIn(KeyringAnswer answer, string key) =>
        [.. answer.Pools.SelectMany(static pool => pool.Keys).Except([key])];

    private async Task<string?> TryUseAsync(string key) =>
        await ComplaintAsync(await RunAsync(HttpMethod.Post, key)) ?? await ComplaintAsync(await RunAsync(HttpMethod.Put, key));

    private async Task<string?> TryRemoveAsync(IEnumerable<string> keys)
    {
        foreach (string key in keys)
        {
            if (await ComplaintAsync(await RunAsync(HttpMethod.Delete, key)) is { } complaint)
                return complaint;
        }

        return null;
    }

    /// <summary>Returns null if all have answered, but for those that the change does not wait for.</summary>
    private async Task<string?> ComplaintAsync(KeyringAnswer answer)
    {
        if (answer.Failures.Count == 0)
            return answer.Error;
        string own = await change.Others.OwnAsync();
        // A datacenter may have fallen silent since the change began.
        if (change.Others.MayBeSilent && answer.Failures.Exists(each => each.Datacenter != own))
            await change.Others.MembersAsync();
        SortedDictionary<string, string> failed = new(StringComparer.Ordinal);
        foreach (KeyringFailure failure in answer.Failures.Where(each => !change.Others.Missed.Contains(each.Datacenter)))
        {
            string name = failure.Datacenter == own ? failure.Node : failure.Name;
            if (change.Skipped.Contains(name))
                _unanswered.Add(failure.Name);
            else
                failed[name] = failure.Reason;
        }

        return failed.Count == 0 ? null
            : $"The keyrings of these members have failed:{ChangeReport.Lines(failed)}\nFix them, or leave them out with -skip.";
    }

    private Task<KeyringAnswer> RunAsync(HttpMethod method, string? key = null) => SendAsync(method, TargetOf(isGlobal: true), key);

    private string TargetOf(bool isGlobal)
    {
        ApiQuery query = new ApiQuery(Route).WithFlag("global", isGlobal);
        foreach (string name in change.Others.Missed.Select(OtherDatacenters.AllOf).Concat(_unanswered))
            query = query.With("skip", name);
        return query.ToString();
    }

    private async Task<KeyringAnswer> SendAsync(HttpMethod method, string target, string? key = null)
    {
        byte[]? body = key is null ? null : Encoding.UTF8.GetBytes($$"""{"Key": "{{key}}"}""");
        return KeyringAnswer.Of(await change.Api.SendAsync(method, target, body));
    }
}
