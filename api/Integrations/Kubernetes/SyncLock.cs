using System.Text;
using System.Text.Json;
using Praetor.Api.Client;
using Praetor.Core.Background;
using Praetor.Core.Json;
using Praetor.Runtime.Datacenters;

namespace Praetor.Api.Integrations.Kubernetes;

/// <summary>
/// Makes one agent the writer of a node. Each write checks the lock in its transaction, so a writer that has lost it changes nothing.
/// A refusal of the servers is an <see cref="IOException"/>.
/// </summary>
/// <param name="ask">Asks the servers.</param>
/// <param name="node">The node that it guards.</param>
/// <param name="agent">The node name of this agent, or the host name of a process without one.</param>
/// <param name="ttl">The TTL of its session.</param>
/// <param name="time">Clock.</param>
internal sealed class SyncLock(DatacenterCall ask, string node, string agent, TimeSpan ttl, TimeProvider time)
{
    private static readonly TimeSpan s_wait = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_releaseLimit = TimeSpan.FromSeconds(1);

    private readonly string _key = $"praetor/kubernetes-sync/{node}";
    private string? _session;

    private DatacenterRequest Read => new("GET", $"/v1/kv/{_key}");

    /// <summary>For a process without an agent: the node of its session, which must exist. Only the TTL ends that session.</summary>
    public string? SessionNode { get; init; }

    public bool HasAgent => SessionNode is null;

    /// <summary>Returns the lock of another node.</summary>
    public SyncLock Of(string other) => new(ask, other, agent, ttl, time) { SessionNode = SessionNode };

    /// <summary>Returns false after another agent has held it and has let it go.</summary>
    /// <param name="stays">Is called whenever that agent has kept it for a while.</param>
    /// <param name="cancellation">Ends the wait.</param>
    public async Task<bool> TryTakeAsync(Action stays, CancellationToken cancellation)
    {
        DatacenterAnswer found = await ask(Read, cancellation);
        if (EntryOf(found).Text("Session") is not [_, ..] holder)
            return await AcquireAsync(cancellation);
        // A session with the name of this agent is that of its last process, or its release has failed.
        if (EntryOf(found).Text("Value") == Convert.ToBase64String(Encoding.UTF8.GetBytes(agent)))
            (await ask(new("PUT", $"/v1/session/destroy/{holder}"), cancellation)).Json();
        while (EntryOf(found = await ask(Read.After(found.Index, s_wait), cancellation)).Text("Session") == holder)
            stays();
        return false;
    }

    /// <summary>Returns false at once if it is held.</summary>
    public async Task<bool> TakeIfFreeAsync(CancellationToken cancellation) =>
        EntryOf(await ask(Read, cancellation)).Text("Session").Length == 0 && await AcquireAsync(cancellation);

    /// <summary>Renews the session, until the lock is lost.</summary>
    public async Task KeepAsync(CancellationToken cancellation)
    {
        while (true)
        {
            await time.Delay(ttl / 3, cancellation);
            (await ask(new("PUT", $"/v1/session/renew/{_session}"), cancellation)).Json();
            await WriteAsync([], cancellation);
        }
    }

    /// <summary>Applies operations of a transaction, given as JSON. Returns null, or why the servers refuse them.</summary>
    /// <exception cref="IOException">The lock is lost, or the servers refuse everything.</exception>
    public async Task<string?> WriteAsync(IReadOnlyList<byte[]> operations, CancellationToken cancellation)
    {
        byte[] body = CompactJson.BytesOf(json =>
        {
            json.BeginArray();
            json.BeginObject();
            json.Name("KV"u8);
            json.StringMap(new Dictionary<string, string> { ["Verb"] = "check-session", ["Key"] = _key, ["Session"] = _session! });
            json.EndObject();
            foreach (byte[] operation in operations)
                json.Raw(operation);
            json.EndArray();
        });
        DatacenterAnswer answer = await ask(new("PUT", "/v1/txn") { Body = body }, cancellation);
        if (answer.Status == 200)
            return null;
        if (operations.Count == 0)
            throw answer.ToException();
        await WriteAsync([], cancellation);
        return answer.Error();
    }

    /// <summary>Ends the session, if there is one. Should that fail, its TTL ends it.</summary>
    public async Task ReleaseAsync()
    {
        if (_session is not { } session)
            return;
        _session = null;
        using var limit = time.Deadline(s_releaseLimit);
        Task released = DestroyAsync();
        await released.WaitAsync(limit.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        async Task DestroyAsync() => await ask(new("PUT", $"/v1/session/destroy/{session}"), limit.Token);
    }

    private static JsonElement EntryOf(DatacenterAnswer answer) => answer.Status == 404 ? default : answer.Json().Elements().First();

    private async Task<bool> AcquireAsync(CancellationToken cancellation)
    {
        byte[] session = CompactJson.ObjectBytesOf(json =>
        {
            json.Member("Name"u8, "Kubernetes sync");
            json.Member("Node"u8, SessionNode ?? agent);
            json.Name("NodeChecks"u8);
            json.StringList(HasAgent ? ["serfHealth"] : []);
            json.Member("TTL"u8, $"{(long)Math.Ceiling(ttl.TotalSeconds)}s");
            json.Member("LockDelay"u8, "0s");
            json.Member("Behavior"u8, "delete");
        });
        _session = (await ask(new("PUT", "/v1/session/create") { Body = session }, cancellation)).Json().Text("ID");
        var acquire = new DatacenterRequest("PUT", $"/v1/kv/{_key}?acquire={_session}") { Body = Encoding.UTF8.GetBytes(agent) };
        return (await ask(acquire, cancellation)).Json().ValueKind == JsonValueKind.True;
    }
}
