using Praetor.Core.Codec;

namespace Praetor.Core.Consensus;

/// <summary>How far a server's state is behind, and what holds it up.</summary>
/// <param name="AgeMs">The age of its state (<see cref="CopyAge"/>).</param>
/// <param name="WritingMs">How long a write to its log has been waiting for the disk.</param>
/// <param name="LastWritesMs">Each of its last writes took at least this long.</param>
/// <param name="HasBacklog">True if it has committed entries that it has not applied.</param>
public readonly record struct Holdup(long AgeMs, long WritingMs, long LastWritesMs, bool HasBacklog)
{
    internal static Holdup Read(ref FieldReader reader) => new(reader.Int(), reader.Int(), reader.Int(), reader.Bool());

    internal void Write(FieldWriter writer)
    {
        writer.Int(AgeMs);
        writer.Int(WritingMs);
        writer.Int(LastWritesMs);
        writer.Bool(HasBacklog);
    }
}
