using System.CommandLine;
using System.Text.Json;
using Praetor.Api.Cli.Commands.Acl.Objects;
using Praetor.Api.Client;
using Praetor.Core.Acl;

namespace Praetor.Api.Cli.Commands.Acl;

/// <summary>A running command with its connection. A request that fails ends the command with <see cref="CliFailure"/>.</summary>
/// <param name="call">What the command was given.</param>
/// <param name="client">The agent.</param>
/// <param name="cancellation">Ends the requests.</param>
internal sealed class AclCall(CliCall call, ConsulClient client, CancellationToken cancellation)
{
    /// <summary>Standard input can be read only once, and an update may run again.</summary>
    private readonly Dictionary<string, string> _texts = new(StringComparer.Ordinal);

    /// <summary>The command line, for warnings about it.</summary>
    public CliCall Line => call;

    /// <summary>Its flags.</summary>
    public ParseResult Flags => call.Flags;

    /// <summary>Its words.</summary>
    public IReadOnlyList<string> Arguments => call.Arguments;

    /// <summary>Its streams.</summary>
    public CliIo Io => call.Io;

    /// <summary>Ends the command.</summary>
    public CancellationToken Cancellation => cancellation;

    /// <summary>Reads an object or a list.</summary>
    /// <param name="query">Where it is.</param>
    /// <param name="failure">What stands before the reason if it cannot be read.</param>
    public async Task<JsonElement> GetAsync(ApiQuery query, string failure) => Read(await client.GetAsync(query, cancellation).ConfigureAwait(false), failure);

    /// <summary>The same; null if there is no such object.</summary>
    public async Task<JsonElement?> FindAsync(ApiQuery query, string failure)
    {
        var answer = await client.GetAsync(query, cancellation).ConfigureAwait(false);
        return answer.IsNotFound ? null : Read(answer, failure);
    }

    /// <summary>Sends an object and gives what the agent answers.</summary>
    /// <exception cref="OutdatedUpdateException">The path has a <c>cas</c>, and the object has another ModifyIndex.</exception>
    public async Task<JsonElement> SendAsync(HttpMethod method, string path, byte[]? body, string failure)
    {
        ApiAnswer answer = await client.SendAsync(method, new ApiQuery(path), body, cancellation).ConfigureAwait(false);
        return answer.Status == 409 ? throw new OutdatedUpdateException($"{failure}: {answer.Error}") : Read(answer, failure);
    }

    /// <summary>
    /// Returns the version of an object that an update must name. A copy in a secondary datacenter has other indexes and may be behind, so
    /// the original is read then.
    /// </summary>
    public async Task<JsonElement> OriginalOfAsync(AclKind kind, JsonElement read)
    {
        if (!kind.IsReplicated || read.IsSet("Local"))
            return read;
        using JsonDocument? replication = (await client.GetAsync(new ApiQuery("/v1/acl/replication"), cancellation).ConfigureAwait(false))
            .ReadJson(out _);
        if (replication?.RootElement.Text("SourceDatacenter") is not { Length: > 0 } primary)
            return read;
        ApiQuery original = new ApiQuery(kind.PathOf(read.Text(kind.IdField))).With("dc", primary);
        return await GetAsync(original, $"Error reading the {kind.Noun} in {primary}").ConfigureAwait(false);
    }

    /// <summary>An argument that may stand for a file or for standard input.</summary>
    public string ReadText(string argument, string failure) =>
        _texts.TryGetValue(argument, out string? text) ? text : _texts[argument] = TextArgument.Read(argument, Io, $"{failure}: ");

    /// <summary>Warns of the parts of a policy's text that give no rule.</summary>
    public void WarnOfRules(string rules)
    {
        foreach (string ignored in AclRules.IgnoredIn(rules))
            call.Warn($"rules: {ignored}");
    }

    private static JsonElement Read(ApiAnswer answer, string failure)
    {
        using JsonDocument json = answer.RequireJson(failure);
        return answer.Body.Length > 0 ? json.RootElement.Clone() : default;
    }
}

/// <summary>Another write came between the read of an object and its update.</summary>
public sealed class OutdatedUpdateException(string message) : Exception(message);
