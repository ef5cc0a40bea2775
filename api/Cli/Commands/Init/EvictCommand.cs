using System.Text.Json;
using System.Text.Json.Nodes;
using Praetor.Api.Client;
using static Praetor.Api.Cli.Commands.Init.ClusterFiles;

namespace Praetor.Api.Cli.Commands.Init;

/// <summary>evict (cli 13.2).</summary>
internal sealed class EvictCommand : ChangeCommand
{
    public override string Usage => "evict [options] NODE";

    public override string Description => """
        Shuts a stolen host out of a cluster that init has made. Block the host in your firewall first: a member
        receives each new gossip key. The command removes the node, deletes its tokens, and replaces the secrets in its
        files. It ends with what it cannot prevent. After an interruption, run the same command again.
        """;

    public override Task<int> RunAsync(CliCall call, CancellationToken cancellation) => call.Arguments is [{ Length: > 0 } node]
        ? ChangeAsync(call, $"evict {Word(node)}", change => PlanAsync(change, node), cancellation)
        : Task.FromResult(call.Io.Fail("Name one node, as the command members lists it."));

    private static async Task PlanAsync(Change change, string name)
    {
        (ClusterDirectory directory, ClusterApi api) = (change.Directory, change.Api);
        KnownAgent? agent = directory.Agents.Concat(directory.Removed).FirstOrDefault(each => each.Is(name));
        List<ListedMember> members = await change.ConnectAsync(avoided: name);
        string node = agent?.Node ?? name;
        JsonElement listed = await api.GetAsync($"/v1/catalog/node/{Uri.EscapeDataString(node)}");
        ListedMember? member = members.Find(each => each.Name.Equals(node, StringComparison.OrdinalIgnoreCase));
        if (agent is null && member is null && listed.ValueKind == JsonValueKind.Null && change.Journal.Command.Length == 0)
            throw new IOException($"There is no node {node}. If it has left, block its host, and run rotate tokens, then rotate gossip.");
        string?[] addresses = [member?.Address, agent?.Address];
        if (members.Find(each => each.IsAlive && addresses.Contains(each.Address)) is { } alive)
        {
            throw new IOException($"{alive.Name} is still alive, and would receive the new gossip key. Block {alive.Address} for all "
                + "machines, and run this again when the command members shows it as failed.");
        }

        node = member?.Name ?? node;
        // It gets no files even if it returns.
        change.Skipped.Add(node);
        Rotations.NeedReports(change, members);
        change.Add($"Delete the tokens of the node {node}", async () =>
        {
            string services = change.Journal.Kept("services", () => string.Join(", ", listed.Field("Services").Members()
                .Select(static service => service.Value.Text("Service")).Except(["consul"])));
            change.Notes.AddRange(Limits(node, services, agent is { IsServer: true }));
            await DeleteTokensAsync(change, node, agent);
        });
        if (agent is { IsServer: true })
        {
            await ServerChanges.AddRemovalAsync(change, agent);
            ServerChanges.AddUpdates(change);
            // With its certificate, it could read new tokens.
            if (await Rotations.IsFederatedAsync(change))
                change.Notes.Add("Its server certificate stays valid, because other datacenters share the CA. Replace the CA by hand.");
            else
                await Rotations.AddAuthorityAsync(change, onlyPrepares: false);
        }

        Rotations.AddTokens(change, isForAll: agent is { IsServer: true });
        change.Add($"Remove {node} from the members and the catalog", async () =>
        {
            if ((await api.MembersAsync()).Exists(each => each.Name == node && each.IsAlive))
                throw new IOException($"{node} is alive again, and would receive the new gossip key. Block it for all machines.");
            await ServerChanges.ForgetAsync(change, node);
            await api.WriteAsync(HttpMethod.Put, "/v1/catalog/deregister", new JsonObject { ["Node"] = node });
        });
        await Rotations.AddGossipKeyAsync(change);
    }

    private static async Task DeleteTokensAsync(Change change, string node, KnownAgent? agent)
    {
        List<string> secrets = agent is null ? [] : [agent.Token.Secret];
        foreach (JsonElement token in (await change.Api.GetAsync("/v1/acl/tokens")).Elements())
        {
            if (token.Field("NodeIdentities").Elements().Any(identity => identity.Text("NodeName") == node))
                secrets.Add(token.Text("SecretID"));
        }

        change.Directory.Retire(secrets);
        await change.Api.DeleteAsync(secrets);
        if (agent is not { IsServer: false })
            return;
        await change.Api.DeleteWithPolicyAsync(agent.Token);
        change.Directory.Remove(agent);
    }

    private static IEnumerable<string> Limits(string node, string services, bool isServer)
    {
        yield return $"{node} is shut out. Keep it blocked. These risks remain:";
        yield return isServer
            ? "  It has all data, all other tokens and the key of the mesh's CA. Replace those, and the credentials for backups."
            : "  It keeps what it has read. What it has written stays.";
        yield return $"  The tokens of its programs work until you delete them. Its services: {(services.Length > 0 ? services : "none")}";
        yield return "  Its mesh certificates are valid until they expire, by default for 72 hours. Only intentions can deny them.";
    }
}
