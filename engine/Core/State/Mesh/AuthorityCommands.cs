using System.Buffers.Binary;
using Praetor.Core.Acl;
using Praetor.Core.Codec;

namespace Praetor.Core.State.Mesh;

/// <summary>
/// Replaces settings, roots and key of the certificate authority together, if they have not changed meanwhile. So there is no moment with a new key and an old list of roots.
/// </summary>
/// <param name="Wanted">The new content. Its serial numbers and indexes are ignored.</param>
/// <param name="CheckedAt"><see cref="CertificateAuthority.Index"/> of the state that the new content was made from.</param>
public sealed partial record SetCertificateAuthority([Field(2)] CertificateAuthority Wanted, [Field(1)] long CheckedAt)
    : IClientCommand<SetCertificateAuthority>
{
    public static CommandKind Kind => CommandKind.CertificateAuthoritySet;

    public static CommandTimers Timers => new(Applied: "fsm.ca");

    [Mapping]
    public partial void Write(FieldWriter to);

    [Mapping]
    public static partial SetCertificateAuthority Read(ref FieldReader from);

    public AclRight? MissingRight(Authorizer rights, StateRoot root) => rights.Missing(new AclRight(AclResource.Operator, AclLevel.Write));

    public CommandResult Apply(long index, StateBatch state)
    {
        CertificateAuthority before = state.Root.CertificateAuthority;
        if (CheckedAt != before.Index)
            return new CommandResult(index, CommandOutcome.NotApplied);
        state.Root = state.Root with { CertificateAuthority = before.ReplacedBy(Wanted, index, mayMove: state.Root.FeatureLevel >= FeatureLevel.Federation) };
        state.Changes.TableChanged(WatchTable.CertificateAuthority);
        return new CommandResult(index, CommandOutcome.Applied);
    }
}

/// <summary>Reserves a block of serial numbers for the server that proposes it. The result contains the first one.</summary>
/// <param name="Count">Size of the block.</param>
public sealed record TakeSerialNumbers(long Count) : ICommand<TakeSerialNumbers>
{
    /// <summary>Maximum size of a block.</summary>
    public const long MaxCount = 1 << 16;

    public static CommandKind Kind => CommandKind.SerialNumbersTake;

    public void Write(FieldWriter to) => to.Int(Count);

    public static TakeSerialNumbers Read(ref FieldReader from)
    {
        long count = from.Int();
        return count is >= 1 and <= MaxCount ? new TakeSerialNumbers(count) : throw new InvalidDataException($"a block of {count} serial numbers is not possible");
    }

    public CommandResult Apply(long index, StateBatch state)
    {
        CertificateAuthority authority = state.Root.CertificateAuthority;
        byte[] first = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(first, authority.NextSerialNumber);
        state.Root = state.Root with { CertificateAuthority = authority with { NextSerialNumber = authority.NextSerialNumber + Count } };
        return new CommandResult(index, CommandOutcome.Applied, Payload: first);
    }

    /// <summary>Returns the first number of the block from the result of the command.</summary>
    public static long FirstOf(CommandResult result) => BinaryPrimitives.ReadInt64LittleEndian(result.Payload);
}
