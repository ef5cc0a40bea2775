using Praetor.Api.Http;
using Praetor.Api.Http.Pipeline;
using Praetor.Core.Codec;
using Praetor.Transport.Http1;

namespace Praetor.Api.Move;

/// <summary>A held request that the frozen survivor can answer: a read of the state, or the renewal of a session (move 4).</summary>
/// <param name="Question">What the leader is asked. It never blocks.</param>
/// <param name="Index">The index for whose change the caller waits; null if it does not.</param>
/// <param name="WaitMs">For how long it waits.</param>
internal sealed record HeldRead(MoveRequest Question, string? Index, long WaitMs)
{
    public const string Renewal = "/v1/session/renew/";

    /// <summary>The answers of these routes do not depend on the asked agent.</summary>
    private static readonly string[] s_ofState =
    [
        "/v1/kv/", "/v1/session/", "/v1/catalog/", "/v1/health/", "/v1/config/", "/v1/connect/", "/v1/coordinate/node", "/v1/acl/",
        "/v1/discovery-chain/", "/v1/status/peers",
    ];

    private static readonly string[] s_dropped = ["", "index", "wait", "token", "cached", "consistent", "leader", "stale", "max_stale"];

    /// <summary>True if the caller may rely on a lock for as long as this request is open.</summary>
    public static bool WatchesLock(ApiRequest request) =>
        request.Method == "GET" ? request.Path.AsSpan().StartsWith("/v1/kv/") || request.Path.AsSpan().StartsWith("/v1/session/")
        : request.Path.AsSpan().StartsWith(Renewal);

    /// <summary>True if a target is one of the state, and is not blocked.</summary>
    public static bool Takes(string target, IReadOnlyList<string> blocked) => !target.AsSpan().ContainsAnyExceptInRange('!', '~')
        && Array.Exists(s_ofState, prefix => target.StartsWith(prefix, StringComparison.Ordinal))
        && !blocked.Any(prefix => Uri.UnescapeDataString(target).StartsWith(prefix, StringComparison.Ordinal));

    /// <summary>Returns null for a request that must wait.</summary>
    public static HeldRead? Of(ApiRequest request)
    {
        bool isRenewal = request.EncodedPath.StartsWith(Renewal);
        if (request.Method != (isRenewal ? "PUT" : "GET") || !Takes(request.RawTarget, request.Options.BlockEndpoints)
            || !request.TryParseQuery() || CommonParameters.OtherDatacenterOf(request).Length > 0)
            return null;
        IEnumerable<string> kept = request.RawTarget[request.PathLength..].TrimStart('?').Split('&')
            .Where(static pair => !s_dropped.Contains(Uri.UnescapeDataString(pair.Split('=')[0])))
            .Select(pair => pair == "near=_agent" ? $"near={Uri.EscapeDataString(request.AgentNode)}" : pair);
        string token = RequestToken.Peek(request) is [_, ..] own ? own : request.Services.DefaultToken();
        string? index = !isRenewal && request.Query.Get("index") is not ("" or "0") and var given ? given : null;
        long waitMs = index is null ? 0
            : GoDuration.TryParse(request.Query.Get("wait"), out long wait, out _) && wait > 0 ? wait / 1_000_000
            : long.MaxValue;
        string target = $"{request.EncodedPath}?{string.Join('&', kept.Append("stale"))}";
        return new HeldRead(new MoveRequest(MoveVerb.Read, token) { Target = target }, index, waitMs);
    }
}

/// <summary>The survivor's answer to a <see cref="HeldRead"/>.</summary>
internal sealed record HeldAnswer(int Status, HeaderList Headers, byte[] Body)
{
    public const int MaxBytes = 4 << 20;

    /// <summary>Stands for a longer answer. That is no lock, so its request waits like a write, and is not asked again.</summary>
    public static HeldAnswer TooLong => new(413, new HeaderList(), []);

    public static HeldAnswer Decode(byte[] bytes)
    {
        var from = new FieldReader(bytes);
        var answer = new HeldAnswer(from.Int32(), new HeaderList(), from.Bytes().ToArray());
        while (!from.AtEnd)
            answer.Headers.Add(from.Text(), from.Text());
        return answer;
    }

    public byte[] Encode() => FieldWriter.ToBytes(to =>
    {
        to.Int(Status);
        to.Bytes(Body);
        foreach (Header header in Headers.All)
        {
            to.Text(header.Name);
            to.Text(header.Value);
        }
    });
}
