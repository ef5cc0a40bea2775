using System.Text;
using Praetor.Core.Codec;
using Praetor.Core.Doctor;
using Praetor.Core.State.Kv;
using Praetor.Runtime.Server;

namespace Praetor.Api.Hosting.Doctor;

/// <summary>
/// The key that numbers the changes of init, rotate and evict (cli 13.2). While one runs, its owner and command follow the number, and
/// the key's flags are the time of its beginning.
/// </summary>
/// <param name="Number">The number of the last change that has begun.</param>
/// <param name="Owner">Tells the folder from which it runs. Empty after its end.</param>
/// <param name="Command">Empty after its end.</param>
/// <param name="BegunSeconds">Unix time; 0 if it is not known, or the change has ended without being abandoned.</param>
internal sealed record ChangeEntry(long Number, string Owner, string Command, ulong BegunSeconds)
{
    public const string Key = "praetor/init";

    /// <summary>Empty if it is not known; otherwise it begins with a space.</summary>
    public string When => BegunSeconds is > 0 and <= uint.MaxValue
        ? $" at {GoTime.Format(DateTimeOffset.FromUnixTimeSeconds((long)BegunSeconds))}"
        : "";

    public static ChangeEntry Of(ReadOnlySpan<byte> value, ulong flags)
    {
        string[] words = Encoding.UTF8.GetString(value).Trim().Split(' ', 3);
        long number = long.TryParse(words[0], System.Globalization.CultureInfo.InvariantCulture, out long read) ? read : 0;
        return words is [_, var owner, var command] ? new(number, owner, command, flags) : new(number, "", "", flags);
    }

    /// <summary>Returns the symptom of a change that has not ended, or null. It leaves out the arguments, which may name a node.</summary>
    public static async Task<Symptom?> JudgeAsync(ServerRuntime server)
    {
        if (!server.Root.Kv.TryGet(Encoding.UTF8.GetBytes(Key), out KvEntry? stored) || stored.ValueLength is 0 or > 4096)
            return null;
        ChangeEntry entry = Of(stored.HeldValue?.ToArray() ?? await server.Heap.ReadAsync(stored.Version, default).ConfigureAwait(false),
            stored.Flags);
        string[] known = ["rotate gossip", "rotate tokens", "rotate ca", "evict", "init"];
        return Array.Find(known, each => entry.Command.StartsWith(each, StringComparison.Ordinal)) is { } command
            ? new(SymptomKind.UnfinishedChange, "", $"`praetor {command}` has begun{entry.When}")
            : null;
    }
}
