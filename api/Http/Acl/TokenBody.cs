using System.Diagnostics.CodeAnalysis;
using Praetor.Core.Codec;
using Praetor.Core.Json;
using Praetor.Core.State.Acl;

namespace Praetor.Api.Http.Acl;

/// <summary>The body of a token (acl 5.2).</summary>
/// <param name="Token">The fields that are not in <paramref name="Grants"/>.</param>
/// <param name="Grants">Links and identities.</param>
/// <param name="TtlNs">ExpirationTTL; 0 for none.</param>
internal sealed partial record TokenBody(AclToken Token, GrantsBody Grants, long TtlNs)
{
    private static readonly TimeSpan s_minimumLife = TimeSpan.FromMinutes(1);

    /// <exception cref="GoJsonException">The body is malformed or contains an unknown field.</exception>
    public static TokenBody Read(ref GoJsonReader json)
    {
        var grants = new GrantsBody("token");
        long ttlNs = 0;
        return new TokenBody(ReadToken(ref json, new AclToken(), grants, ref ttlNs), grants, ttlNs);
    }

    /// <summary>Sets creation and expiration time of a new token, or returns false with the refusal.</summary>
    public bool TryExpire(DateTimeOffset now, out AclToken token, [NotNullWhen(false)] out string? refusal)
    {
        token = Token with { CreateTime = now };
        refusal = TtlNs < 0 ? $"Token Expiration TTL '{GoDuration.Format(TtlNs)}' should be > 0"
            : TtlNs > 0 && Token.ExpirationTime is not null ? "Token Expiration TTL and Expiration Time cannot both be set"
            : null;
        if (refusal is not null)
            return false;
        if (TtlNs > 0)
            token = token with { ExpirationTime = now + TimeSpan.FromTicks(TtlNs / 100) };
        if (token.ExpirationTime - now is not { } life)
            return true;
        refusal = life < TimeSpan.Zero ? "ExpirationTime cannot be before CreateTime"
            : life < s_minimumLife ? $"ExpirationTime cannot be less than 1m0s in the future (was {GoDuration.Format(GoDuration.FromTimeSpan(life))})"
            : null;
        return refusal is null;
    }

    [Mapping(Except = "Roles " + GrantsBody.Fields)]
    private static partial AclToken ReadToken(ref GoJsonReader json, AclToken given, GrantsBody grants, ref long ttlNs);

    private static void OtherOfToken(ref GoJsonReader json, string name, GrantsBody grants, ref long ttlNs)
    {
        if (name == "expirationttl")
            ttlNs = json.ReadDurationNs(ttlNs);
        else
            grants.Read(name, ref json);
    }

    private static DateTimeOffset? ExpirationTimeOfToken(ref GoJsonReader json)
    {
        if (json.TryReadNull())
            return null;
        string text = json.ReadString();
        return GoTime.TryParse(text, out DateTimeOffset time)
            ? time
            : throw new GoJsonException($"parsing time {GoQuote.Quote(GoQuote.Quote(text))} as {GoQuote.Quote("\"2006-01-02T15:04:05Z07:00\"")}: cannot parse it");
    }
}
