namespace Praetor.Core.Acl;

/// <summary>The request's token does not exist or has expired.</summary>
public sealed class UnknownTokenException(string message = "ACL not found") : PermissionDeniedException(message);

/// <summary>The caller lacks a right. Clients see the message (acl 4).</summary>
public class PermissionDeniedException : Exception
{
    /// <summary>A refusal that does not name the right.</summary>
    public PermissionDeniedException()
        : base("Permission denied")
    {
    }

    /// <summary>A refusal with this text.</summary>
    public PermissionDeniedException(string message)
        : base(message)
    {
    }

    /// <summary>A refusal that names the right.</summary>
    public PermissionDeniedException(Caller caller, AclRight right)
        : this(right.Denial(caller.AccessorId)) => Right = right;

    /// <summary>The missing right, also if the message does not name it; null if the token is not valid.</summary>
    public AclRight? Right { get; init; }

    /// <summary>Whether the answer says "not found" or "denied".</summary>
    public FailureKind Kind
    {
        get => field != FailureKind.Unspecified ? field : this is UnknownTokenException ? FailureKind.UnknownToken : FailureKind.Denied;
        init;
    }
}
