using System.Text;
using System.Text.Json;
using Praetor.Api.Client;
using Praetor.Core.Background;
using Praetor.Core.Json;
using Praetor.Runtime;
using Praetor.Runtime.Datacenters;

namespace Praetor.Api.Integrations.Kubernetes;

/// <summary>
/// Makes one agent the writer of a node. Each write checks the lock in its transaction, so a writer that has lost it changes nothing.
/// A refusal of the servers is an <see cref="IOException"/>.
/// </summary>
/// <param name="ask">Asks the servers.</param>
/// <param name="node">The node that it guards.</param>
/// <param name="agent">The node name of this agent.</param>
/// <param name="ttl">The TTL of its session.</param>
/// <param name="time">Clock.</param>
internal sealed class SyncLock(DatacenterCall ask, string node, string agent, TimeSpan ttl, TimeProvider time)
{
    private const int MaxErrorChars = 400;

    private static readonly TimeSpan s_wait = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_releaseLimit = TimeSpan.FromSeconds(1);

    private readonly string _key = $"praetor/kubernetes-sync/{node}";
    private string? _session;

    /// <summary>Returns false after another agent has held it and has let it go.</summary>
    /// <param name="stays">Is called whenever that agent has kept it for a while.</param>
    /// <param name="cancellation">Ends the wait.</param>
    public async Task<bool> TryTakeAsync(Action stays, CancellationToken cancellation)
    {
        var read = new DatacenterRequest("GET", $"/v1/kv/{_key}");
        DatacenterAnswer found = await ask(read, cancellation);
        if (EntryOf(found).Text("Session") is [_, ..] holder)
        {
            // A session with the name of this agent is that of its last process, or its release has failed.
            if (EntryOf(found).Text("Value") == Convert.ToBase64String(Encoding.UTF8.GetBytes(agent)))
                JsonOf(await ask(new("PUT", $"/v1/session/destroy/{holder}"), cancellation));
            while (EntryOf(found = await ask(read.After(found.Index, s_wait), cancellation)).Text("Session") == holder)
                stays();
            return false;
        }

        byte[] session = CompactJson.BytesOf(json => json.StringMap(new Dictionary<string, string>
        {
            ["Name"] = "Kubernetes sync",
            ["Node"] = agent,
            ["TTL"] = $"{(long)Math.Ceiling(ttl.TotalSeconds)}s",
            ["LockDelay"] = "0s",
            ["Behavior"] = "delete",
        }));
        _session = JsonOf(await ask(new("PUT", "/v1/session/create") { Body = session }, cancellation)).Text("ID");
        var acquire = new DatacenterRequest("PUT", $"/v1/kv/{_key}?acquire={_session}") { Body = Encoding.UTF8.GetBytes(agent) };
        return JsonOf(await ask(acquire, cancellation)).ValueKind == JsonValueKind.True;
    }

    /// <summary>Renews the session, until the lock is lost.</summary>
    public async Task KeepAsync(CancellationToken cancellation)
    {
        while (true)
        {
            await time.Delay(ttl / 3, cancellation);
            JsonOf(await ask(new("PUT", $"/v1/session/renew/{_session}"), cancellation));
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
            throw Failure(answer);
        await WriteAsync([], cancellation);
        return ErrorOf(answer);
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

    private static JsonElement EntryOf(DatacenterAnswer answer) => answer.Status == 404 ? default : JsonOf(answer).Elements().First();

    private static JsonElement JsonOf(DatacenterAnswer answer) =>
        answer.Status == 200 ? JsonElement.Parse(answer.Body.Span) : throw Failure(answer);

    private static IOException Failure(DatacenterAnswer answer) => new($"the servers answered {answer.Status} {ErrorOf(answer)}");

    private static string ErrorOf(DatacenterAnswer answer)
    {
        string text = JsonObjects.Parse(answer.Body.Span) is { } outcome
            ? outcome.Field("Errors").Elements().FirstOrDefault().Text("What")
            : answer.Text;
        return text[..Math.Min(text.Length, MaxErrorChars)];
    }
}
