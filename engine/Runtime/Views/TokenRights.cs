using Praetor.Core.Acl;
using Praetor.Core.Views;
using Praetor.Runtime.Acl;

namespace Praetor.Runtime.Views;

/// <summary>The rights of a token as they travel with views: the server's default policy, then its <see cref="TokenAnswer"/>.</summary>
/// <param name="tokens">The tokens in the server's state; null while access control is off.</param>
/// <param name="allowsByDefault">acl.default_policy is <c>allow</c>.</param>
/// <param name="needsListRight">acl.enable_key_list_policy.</param>
public sealed class TokenRights(StateCallers? tokens, bool allowsByDefault, bool needsListRight)
{
    /// <summary>A token with longer rules gets no views. Server and agent would compile it on the threads that serve all views.</summary>
    public const int MaxRulesLength = 256 * 1024;

    /// <summary>Returns the rights on a server; null for a token that is not valid, not in its state, or too large.</summary>
    public ViewRights? Of(string secret)
    {
        byte policy = allowsByDefault ? (byte)1 : (byte)0;
        if (tokens is null)
            return new ViewRights(Caller.Unrestricted, new[] { policy });
        if (tokens.RulesLengthOf(secret) > MaxRulesLength)
            return null;
        // Outside the primary datacenter, a token that is missing here may exist there, also the anonymous one.
        if (!tokens.Has(secret) || tokens.Find(secret) is not { Token: { } token } answer || tokens.CallerOf(secret) is not { } caller)
            return null;
        byte[] encoded = [policy, .. answer.Encode()];
        return new ViewRights(caller, encoded) { ExpirationTime = token.ExpirationTime, NeedsListRight = needsListRight };
    }

    /// <summary>Decodes the rights on an agent.</summary>
    /// <exception cref="InvalidDataException">Malformed.</exception>
    public static ViewRights Decode(byte[] encoded) => Decode(encoded, compiles: true);

    /// <summary>Decodes the rights on a server that relays them. It decides nothing, so the result allows nothing.</summary>
    /// <exception cref="InvalidDataException">Malformed.</exception>
    public static ViewRights DecodeForRelay(byte[] encoded) => Decode(encoded, compiles: false);

    private static ViewRights Decode(byte[] encoded, bool compiles)
    {
        bool allows = encoded[0] != 0;
        if (encoded.Length == 1)
            return new ViewRights(Caller.Unrestricted, encoded) { AllowsByDefault = allows };
        ResolvedToken token = TokenAnswer.Decode(encoded.AsSpan(1)).Token ?? throw new InvalidDataException("a view of a refused token");
        Authorizer rules = compiles ? new(token.Policies.Select(static policy => policy.Compile()), allows) : Caller.Unknown.Authorizer;
        var caller = new Caller(token.AccessorId, rules);
        return new ViewRights(caller, encoded) { AllowsByDefault = allows, ExpirationTime = token.ExpirationTime };
    }
}
