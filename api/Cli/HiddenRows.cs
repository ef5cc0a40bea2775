using System.Text.Json;
using Praetor.Api.Client;
using Praetor.Core.Background;
using Praetor.Core.Json;

namespace Praetor.Api.Cli;

/// <summary>Says that rights have left rows out of a list, or may have (cli 5.2).</summary>
/// <param name="Rows">What is listed, as it follows "every".</param>
/// <param name="Resources">What a token must be able to read.</param>
/// <param name="Name">The name or prefix that is asked for, of the first resource; empty for all.</param>
internal sealed record HiddenRows(string Rows, string[] Resources, string Name = "")
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(2);

    /// <summary>Nodes or members.</summary>
    public static HiddenRows Nodes => new("node", ["node"]);

    /// <summary>The sentence for a token that lacks rights.</summary>
    public string Sentence => $"Your token may not read every {Rows}. What it may not read is left out.";

    /// <summary>Services, instances or checks. Each also needs the right to its node.</summary>
    public static HiddenRows Services(string name = "") => new("service and node", ["service", "node"], name);

    /// <summary>The keys with a prefix.</summary>
    public static HiddenRows Keys(string prefix) => new("key", ["key"], prefix);

    /// <summary>Lets a command end with the sentence, if the answer needs it.</summary>
    public async Task NoteAsync(CliCall call, ConsulClient client, ApiAnswer answer, CancellationToken cancellation)
    {
        if (await NoticeAsync(client, answer, call.Io.Time, cancellation).ConfigureAwait(false) is { } notice)
            call.LastWords.Add(notice);
    }

    /// <summary>Returns what to say about an answer; null if it is whole, or an error.</summary>
    public async Task<string?> NoticeAsync(ConsulClient client, ApiAnswer answer, TimeProvider time, CancellationToken cancellation)
    {
        if (answer.Error is not null && !answer.IsNotFound)
            return null;
        if (answer.IsFiltered)
            return Sentence;
        // An agent does not tell anonymous callers whether rows exist. But everyone may ask for their own rights.
        if (client.HasToken || !answer.DeniesByDefault || Resources.Length == 0)
            return null;
        if (await MayReadAsync(client, time, cancellation).ConfigureAwait(false))
            return null;
        string rights = string.Join(" and ", Array.ConvertAll(Resources, static resource => $"{resource}:read"));
        return $"{Sentence} Pass one with {rights} in -token or CONSUL_HTTP_TOKEN.";
    }

    /// <summary>False also if the agent cannot tell in time, as without a leader.</summary>
    private async Task<bool> MayReadAsync(ConsulClient client, TimeProvider time, CancellationToken cancellation)
    {
        byte[] questions = CompactJson.BytesOf(json => json.ObjectList(Resources, resource =>
        {
            json.Member("Resource"u8, resource);
            json.Member("Segment"u8, resource == Resources[0] ? Name : "");
            json.Member("Access"u8, "read");
        }));
        using var limit = time.Deadline(s_patience);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellation, limit.Token);
        try
        {
            ApiAnswer answer = await client.SendAsync(HttpMethod.Post, new ApiQuery("/v1/internal/acl/authorize"), questions, either.Token)
                .ConfigureAwait(false);
            using JsonDocument? rights = answer.ReadJson(out _);
            // An agent without ACLs answers 401, and still shows its default_policy.
            return answer.Status == 401 || rights?.RootElement.Elements().All(static right => right.IsSet("Allow")) == true;
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return false;
        }
    }
}
