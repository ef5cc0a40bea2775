using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Praetor.Core.Codec;
using Praetor.Core.Ports;

namespace Praetor.Core.Doctor;

/// <summary>A client agent that a server keeps refusing.</summary>
/// <param name="Mark">See <see cref="ClientContacts.MarkOf"/>.</param>
/// <param name="Cause">Why. A later release may send an unknown one.</param>
public readonly record struct RefusedClient(long Mark, RefusalCause Cause);

/// <summary>The client agents as one server sees them. Marks stand for them, because their names need node:read. Immutable.</summary>
/// <param name="Connected">Those that have an accepted connection.</param>
/// <param name="Refused">Those that it keeps refusing, once for each cause.</param>
public sealed record ClientContacts(IReadOnlyList<long> Connected, IReadOnlyList<RefusedClient> Refused)
{
    /// <summary>Of a server that tells nothing.</summary>
    public static ClientContacts None { get; } = new([], []);

    /// <summary>The mark of a node, which is the same in all processes.</summary>
    public static long MarkOf(string id, string name) =>
        BinaryPrimitives.ReadInt64LittleEndian(SHA256.HashData(Encoding.UTF8.GetBytes($"{id} {name}")));

    internal void Write(FieldWriter writer)
    {
        writer.List(Connected, static (to, mark) => to.Int(mark));
        writer.List(Refused, static (to, client) =>
        {
            to.Int(client.Mark);
            to.Byte((byte)client.Cause);
        });
    }

    internal static ClientContacts Read(ref FieldReader reader) => new(
        reader.List(1, static (ref from) => from.Int()) ?? [],
        reader.List(2, static (ref from) => new RefusedClient(from.Int(), (RefusalCause)from.Byte())) ?? []);
}
