using System.Text;
using Praetor.Core.Codec;
using Praetor.Core.State.Uploads;

namespace Praetor.Core.State;

/// <summary>
/// A command in the log. Each type defines its layout in one place, in the folder of its table; <see cref="StateRegistry"/> lists all
/// types. A decoded command is not used after <see cref="Apply"/>, so a hot one may be a ref struct on the log's bytes.
/// </summary>
/// <typeparam name="TSelf">The command type.</typeparam>
public interface ICommand<TSelf> where TSelf : ICommand<TSelf>, allows ref struct
{
    /// <summary>First byte of the encoding.</summary>
    static abstract CommandKind Kind { get; }

    /// <summary>The feature level that the command requires; 0 if <see cref="FeatureLevel.Floor"/> has it.</summary>
    static virtual int Level => 0;

    /// <summary>Names of its timers.</summary>
    static virtual CommandTimers Timers => default;

    /// <summary>Writes the fields.</summary>
    void Write(FieldWriter to);

    /// <summary>Reads what <see cref="Write"/> wrote, including the last byte.</summary>
    /// <exception cref="InvalidDataException">The command is malformed.</exception>
    static abstract TSelf Read(ref FieldReader from);

    /// <summary>Changes the state. It must depend on the log and the state only. A refused command changes nothing.</summary>
    /// <param name="index">Index that clients see on the changed items.</param>
    /// <param name="state">The state after the previous command.</param>
    CommandResult Apply(long index, StateBatch state);
}

/// <summary>Names of a command's timers in the metrics (config 8).</summary>
/// <param name="Written">Timer for a client's write until its answer. Optional.</param>
/// <param name="Applied">Timer for the change of the state alone. Optional.</param>
/// <param name="Operation">Label that distinguishes the commands of one <paramref name="Applied"/> timer. Optional.</param>
public readonly record struct CommandTimers(string? Written = null, string? Applied = null, string? Operation = null);

/// <summary>Encodes commands for the log.</summary>
public static class CommandEncoding
{
    /// <summary>
    /// Maximum length of a command. A follower gets each entry in one message, and most heartbeats wait behind it. A longer one could cost the
    /// leader its leadership. A command may be much longer than its request, because each check contains the name of its node.
    /// Only commands that travel in pieces may be longer (<see cref="CommitUpload.TakesWhole(CommandKind)"/>).
    /// </summary>
    public const int MaxBytes = 8 * 1024 * 1024;

    /// <summary>Encodes a command: its kind, then its fields. The caller owns the buffer until it passes it to the runtime.</summary>
    /// <param name="command">The command.</param>
    /// <param name="tailLength">Expected length of the final value, whether it is part of the command or appended by the caller.</param>
    /// <exception cref="CommandTooLongException">The command is longer than <see cref="MaxBytes"/>. Appending to the buffer may throw it,
    /// too.</exception>
    public static CommandBuffer Encode<T>(this T command, int tailLength = 0) where T : ICommand<T>, allows ref struct
    {
        var buffer = new CommandBuffer(256 + tailLength);
        buffer.Append(command);
        return buffer;
    }

    /// <summary>Encodes a command with the header of clients' writes (<see cref="ClientWrite"/>).</summary>
    /// <exception cref="CommandTooLongException">The command is longer than <see cref="MaxBytes"/>. Appending to the buffer may throw it, too.</exception>
    public static CommandBuffer EncodeFor<T>(this T command, string accessorId, int tailLength = 0) where T : IClientCommand<T>, allows ref struct
    {
        Span<byte> accessor = stackalloc byte[Encoding.UTF8.GetMaxByteCount(accessorId.Length)];
        CommandBuffer buffer = new ClientWrite(0, accessor[..Encoding.UTF8.GetBytes(accessorId, accessor)], default).Encode(tailLength);
        buffer.Append(command);
        return buffer;
    }

    /// <summary>Encodes a command behind a header.</summary>
    public static void Append<T>(this CommandBuffer buffer, T command) where T : ICommand<T>, allows ref struct
    {
        buffer.MaxLength = CommitUpload.TakesWhole(T.Kind) ? UploadLimits.MaxBytes : MaxBytes;
        var writer = new FieldWriter(buffer);
        writer.Byte((byte)T.Kind);
        command.Write(writer);
    }
}
