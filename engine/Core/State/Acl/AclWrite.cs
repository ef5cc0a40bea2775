using Praetor.Core.Acl;
using Praetor.Core.Codec;

namespace Praetor.Core.State.Acl;

/// <summary>Condition of a write. Stored: the values never change.</summary>
public enum AclWrite : byte
{
    /// <summary>None: creates or replaces the record. For writes of the leader itself.</summary>
    Put = 0,

    /// <summary>The record must not exist.</summary>
    Create = 1,

    /// <summary>The record must exist.</summary>
    Update = 2,
}

/// <summary>A client's change of access control. It needs <c>acl:write</c> (acl 5).</summary>
/// <typeparam name="TSelf">The command.</typeparam>
public interface IAclCommand<TSelf> : IClientCommand<TSelf> where TSelf : class, IAclCommand<TSelf>
{
    AclRight? IClientCommand<TSelf>.MissingRight(Authorizer rights, StateRoot root) => rights.Missing(new AclRight(AclResource.Acl, AclLevel.Write));
}

internal static class AclWrites
{
    /// <exception cref="InvalidDataException">Not a known value.</exception>
    public static AclWrite Read(ref FieldReader reader)
    {
        var write = (AclWrite)reader.Byte();
        return write <= AclWrite.Update ? write : throw new InvalidDataException($"unknown kind of write {write}");
    }
}
