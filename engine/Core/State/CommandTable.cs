using Praetor.Core.Codec;
using Praetor.Core.State.Deduplication;
using Praetor.Core.State.Kv;

namespace Praetor.Core.State;

/// <summary>Finds the type of an encoded command by its first byte.</summary>
public static class CommandTable
{
    private static readonly CommandType?[] s_byKind = ByKind();

    /// <summary>The timer names of all commands.</summary>
    public static IEnumerable<(CommandKind Kind, CommandTimers Timers)> Timers => StateRegistry.Commands.Select(static type => (type.Kind, type.Timers));

    /// <summary>Returns the kind of a command; for one with a header, the kind of the inner command.</summary>
    /// <exception cref="InvalidDataException">The command is malformed.</exception>
    public static CommandKind KindOf(ReadOnlySpan<byte> command)
    {
        var reader = new FieldReader(command);
        var kind = (CommandKind)reader.Byte();
        return kind switch
        {
            CommandKind.Forwarded => KindOf(ForwardedCommand.Read(ref reader).Command),
            CommandKind.ClientWrite => KindOf(ClientWrite.Read(ref reader).Command),
            _ => kind,
        };
    }

    /// <summary>Returns the feature level that a command requires.</summary>
    public static int LevelOf(CommandKind kind) => s_byKind[(byte)kind]?.Level ?? 0;

    /// <summary>
    /// True if the command can be decoded completely and fits into the log. Check commands from other nodes with it before they enter the
    /// log: a malformed one there stops every server.
    /// </summary>
    public static bool IsWellFormed(ReadOnlySpan<byte> command) => command.Length <= CommandEncoding.MaxBytes && Decodes(command);

    /// <summary>True if a command of any length can be decoded completely.</summary>
    internal static bool Decodes(ReadOnlySpan<byte> command)
    {
        try
        {
            var reader = new FieldReader(command);
            byte kind = reader.Byte();
            if (kind == (byte)CommandKind.Forwarded)
                return IsWellFormed(ForwardedCommand.Read(ref reader).Command);
            if (kind == (byte)CommandKind.ClientWrite)
                return IsWellFormed(ClientWrite.Read(ref reader).Command);
            if (kind == (byte)CommandKind.Fenced)
                return Decodes(FencedWrite.Read(ref reader).Command);
            if (s_byKind[kind] is not { } type)
                return false;
            type.Check(ref reader);
            return reader.AtEnd;
        }
        catch (InvalidDataException)
        {
            return false;
        }
    }

    /// <exception cref="InvalidDataException">The command is unknown or malformed.</exception>
    internal static CommandResult Apply(long index, ReadOnlySpan<byte> command, StateBatch state)
    {
        var reader = new FieldReader(command);
        byte kind = reader.Byte();
        return s_byKind[kind] is { } type ? type.Apply(index, ref reader, state) : throw new InvalidDataException($"entry {index} holds unknown command kind {kind}");
    }

    private static CommandType?[] ByKind()
    {
        var byKind = new CommandType?[256];
        foreach (CommandType type in StateRegistry.Commands)
            byKind[(byte)type.Kind] = byKind[(byte)type.Kind] is null ? type : throw new InvalidOperationException($"{type.Kind} is listed twice");
        return byKind;
    }
}

/// <summary>A type of command, for code that does not know it at compile time.</summary>
internal abstract class CommandType
{
    public abstract CommandKind Kind { get; }

    public abstract int Level { get; }

    public abstract CommandTimers Timers { get; }

    /// <exception cref="InvalidDataException">The command is malformed.</exception>
    public abstract void Check(ref FieldReader from);

    /// <exception cref="InvalidDataException">The command is malformed.</exception>
    public abstract CommandResult Apply(long index, ref FieldReader from, StateBatch state);
}

/// <inheritdoc/>
internal sealed class CommandType<T> : CommandType where T : ICommand<T>, allows ref struct
{
    public override CommandKind Kind => T.Kind;

    public override int Level => T.Level;

    public override CommandTimers Timers => T.Timers;

    public override void Check(ref FieldReader from) => T.Read(ref from);

    public override CommandResult Apply(long index, ref FieldReader from, StateBatch state) => T.Read(ref from).Apply(index, state);
}
