using System.Buffers.Binary;
using Praetor.Core.Codec;
using Praetor.Core.State.Deduplication;

namespace Praetor.Core.State;

/// <summary>
/// The header of every command from a client, with the accessor of its token and the time. The leader sets the time when it accepts the command, so that all
/// servers use the same.
/// </summary>
/// <param name="timeTicks">UTC, in ticks of 100 ns since the year 1; 0 until the leader has set it.</param>
/// <param name="accessorId">Accessor of the client's token, in UTF-8; empty while access control is off.</param>
/// <param name="command">The encoded command.</param>
public readonly ref struct ClientWrite(long timeTicks, ReadOnlySpan<byte> accessorId, ReadOnlySpan<byte> command) : ICommand<ClientWrite>
{
    private readonly ReadOnlySpan<byte> _accessorId = accessorId;

    /// <summary>The encoded command, which must have no header itself.</summary>
    public ReadOnlySpan<byte> Command { get; } = command;

    public static CommandKind Kind => CommandKind.ClientWrite;

    public void Write(FieldWriter to)
    {
        Span<byte> time = stackalloc byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(time, timeTicks);
        to.Raw(time);
        to.Bytes(_accessorId);
        to.Raw(Command);
    }

    public static ClientWrite Read(ref FieldReader from)
    {
        long ticks = BinaryPrimitives.ReadInt64LittleEndian(from.Take(sizeof(long)));
        Writer.TimeOf(ticks);
        ReadOnlySpan<byte> accessorId = from.Bytes();
        if (from.AtEnd || (CommandKind)from.Rest[0] is CommandKind.ClientWrite or CommandKind.Forwarded)
            throw new InvalidDataException("a header without a command");
        return new ClientWrite(ticks, accessorId, from.TakeRest());
    }

    public CommandResult Apply(long index, StateBatch state)
    {
        state.Writer = new Writer(state.TextOf(_accessorId), Writer.TimeOf(timeTicks));
        CommandResult result = CommandTable.Apply(index, Command, state);
        state.Writer = null;
        return result;
    }

    /// <summary>Returns the length of the header of an encoded command; 0 if it has none.</summary>
    public static int HeaderLength(ReadOnlySpan<byte> command)
    {
        var reader = new FieldReader(command);
        return reader.Byte() == (byte)Kind ? command.Length - Read(ref reader).Command.Length : 0;
    }

    /// <summary>Sets the time in an encoded command that has the header, also if another server has forwarded it.</summary>
    public static void Stamp(CommandBuffer command, DateTimeOffset time)
    {
        ReadOnlySpan<byte> bytes = command.Span;
        if (bytes[0] == (byte)CommandKind.Forwarded)
        {
            var reader = new FieldReader(bytes[1..]);
            bytes = bytes[^ForwardedCommand.Read(ref reader).Command.Length..];
        }

        if (bytes[0] == (byte)Kind)
            command.Overwrite(command.Length - bytes.Length + 1, time.UtcTicks);
    }
}

/// <summary>Author and time of a command. The default value stands for the servers themselves.</summary>
/// <param name="AccessorId">Accessor of the client's token; empty while access control is off.</param>
/// <param name="Time">When the leader accepted the command, in UTC.</param>
public readonly record struct Writer(string AccessorId, DateTime Time)
{
    /// <summary>True if a client wrote the command.</summary>
    public bool IsKnown => Time != default;

    internal void Write(FieldWriter to)
    {
        to.Int(Time.Ticks);
        to.Text(AccessorId ?? "");
    }

    /// <exception cref="InvalidDataException">The fields are malformed.</exception>
    internal static Writer Read(ref FieldReader from, StateBatch state)
    {
        DateTime time = TimeOf(from.Int());
        string accessorId = state.TextOf(from.Bytes());
        return time == default ? default : new Writer(accessorId, time);
    }

    /// <exception cref="InvalidDataException">The number is no time.</exception>
    internal static DateTime TimeOf(long ticks) =>
        ticks >= 0 && ticks <= DateTime.MaxValue.Ticks ? new DateTime(ticks, DateTimeKind.Utc) : throw new InvalidDataException($"{ticks} is no time");
}
