using Praetor.Core.Codec;
using Praetor.Core.Json;
using Praetor.Core.State.Sessions;

namespace Praetor.Api.Http.Session;

/// <summary>The body of session/create (http-core 7.1), decoded and not yet judged. Unknown fields are accepted. Pure.</summary>
/// <param name="Session">The session as it would be.</param>
/// <param name="Behavior">Its behavior as given.</param>
internal readonly partial record struct SessionBody(SessionRecord Session, string Behavior)
{
    private const string SerfHealth = "serfHealth";
    private const long DefaultLockDelayNs = 15_000_000_000;

    /// <summary>A number below this is one of seconds, from here on of nanoseconds.</summary>
    private const long LeastNanoseconds = 1000;

    /// <summary>Reads a body; an empty one asks for all defaults.</summary>
    /// <exception cref="GoJsonException">Malformed.</exception>
    public static SessionBody Read(ReadOnlySpan<byte> body, string id, string ownNode)
    {
        // The old list has no effect while it holds only the default check.
        IReadOnlyList<string> usual = [SerfHealth];
        var given = new SessionRecord { Id = id, Node = ownNode, LockDelayNs = DefaultLockDelayNs, NodeChecks = usual, Checks = usual };
        string behavior = "";
        var json = new GoJsonReader(body.IsEmpty ? "null"u8 : body);
        given = ReadSession(ref json, given, ref behavior);
        return new SessionBody(given switch
        {
            { Checks: [SerfHealth] } => given with { Checks = [] },
            { Checks: [] } or { NodeChecks: [] } => given with { NodeChecks = [], Checks = [] },
            _ => given,
        }, behavior);
    }

    /// <summary>The session that is asked for; null with what is wrong with it.</summary>
    /// <param name="ttlMinNs">Least time to live.</param>
    /// <param name="ttlMaxNs">Longest time to live.</param>
    /// <param name="refusal">What is wrong.</param>
    public SessionRecord? Accept(long ttlMinNs, long ttlMaxNs, out string? refusal)
    {
        long ttlNs = 0;
        refusal = null;
        if (Session.Node.Length == 0)
            refusal = "Must provide Node";
        else if (Behavior is not ("" or "release" or "delete"))
            refusal = $"Invalid Behavior setting '{Behavior}'";
        else if (Session.Ttl.Length > 0 && !GoDuration.TryParse(Session.Ttl, out ttlNs, out string? error))
            refusal = $"Session TTL '{Session.Ttl}' invalid: {error}";
        else if (ttlNs != 0 && (ttlNs < ttlMinNs || ttlNs > ttlMaxNs))
            refusal = $"Invalid Session TTL '{ttlNs}', must be between [{GoDuration.Format(ttlMinNs)}={GoDuration.Format(ttlMaxNs)}]";
        return refusal is null ? Session with { TtlNs = ttlNs, Behavior = Behavior == "delete" ? SessionBehavior.Delete : SessionBehavior.Release } : null;
    }

    [Mapping(Except = "ID Behavior TTLNs")]
    private static partial SessionRecord ReadSession(ref GoJsonReader json, SessionRecord given, ref string behavior);

    [Mapping]
    private static partial BoundServiceCheck ReadCheck(ref GoJsonReader json, BoundServiceCheck given);

    private static void OtherOfCheck(ref GoJsonReader json) => json.SkipValue();

    private static void OtherOfSession(ref GoJsonReader json, string name, ref string behavior)
    {
        if (name == "behavior")
            behavior = json.ReadString(behavior);
        else
            json.SkipValue();
    }

    private static long LockDelayNsOfSession(ref GoJsonReader json, long current)
    {
        if (json.NextKind() == GoJsonKind.String)
        {
            string text = json.ReadString();
            return GoDuration.TryParse(text, out long parsed, out string? error) ? parsed : throw new GoJsonException(error);
        }

        double number = json.ReadDouble(current);
        return (long)Math.Clamp(number < LeastNanoseconds ? number * 1e9 : number, 0, long.MaxValue / 2);
    }
}
