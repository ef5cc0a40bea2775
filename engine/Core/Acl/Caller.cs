namespace Praetor.Core.Acl;

/// <summary>The client behind a request, with its rights. Immutable.</summary>
/// <param name="AccessorId">Accessor of the token, for error texts and logs.</param>
/// <param name="Authorizer">The rights from the token's policies.</param>
public sealed record Caller(string AccessorId, Authorizer Authorizer)
{
    /// <summary>The accessor id of a caller whose token no server could resolve, so that the down policy decides.</summary>
    public const string Unresolved = "primary-dc-down";

    /// <summary>The caller of all requests while access control is off.</summary>
    public static Caller Unrestricted { get; } = new("", Authorizer.Everything);

    /// <summary>True for the text of a denial that only the down policy has caused.</summary>
    public static bool IsOfDownPolicy(string denial) => denial.Contains(Unresolved, StringComparison.Ordinal);

    /// <summary>Refuses the request if a right is missing (acl 4).</summary>
    /// <param name="missing">The right; null if none is missing.</param>
    /// <exception cref="PermissionDeniedException">Answered with 403.</exception>
    public void RefuseIfMissing(AclRight? missing)
    {
        if (missing is { } right)
            throw new PermissionDeniedException(this, right);
    }

    /// <summary>The caller of a request with an unknown token. It has no rights.</summary>
    public static Caller Unknown { get; } = new("", new Authorizer([], allowsByDefault: false));

    /// <summary>The caller of a request whose token was not looked at yet. It has no rights.</summary>
    public static Caller None { get; } = new("", Unknown.Authorizer);

    /// <summary>Returns the caller of requests without a token, if the anonymous token has no policies.</summary>
    /// <param name="allowsByDefault">True if rights without a rule are granted.</param>
    public static Caller Anonymous(bool allowsByDefault) => new(AclBuiltIn.AnonymousAccessor, new Authorizer([], allowsByDefault));
}
