using System.Security.Cryptography;
using Microsoft.Extensions.Logging;
using Praetor.Core;
using Praetor.Core.Codec;
using Praetor.Core.Gossip;
using Praetor.Core.Ports;

namespace Praetor.Runtime.Gossip;

/// <summary>Type of a key ring operation. Wire format: existing values never change.</summary>
public enum KeyRingAction : byte
{
    /// <summary>List the keys.</summary>
    List = 1,

    /// <summary>Add a key.</summary>
    Install = 2,

    /// <summary>Make a key the primary one.</summary>
    Use = 3,

    /// <summary>Remove a key.</summary>
    Remove = 4,
}

/// <summary>
/// Asks the server with an id whether it runs the change with a hash. Returns null if it does, otherwise why the change is refused.
/// </summary>
public delegate Task<string?> ConfirmKeyChange(string serverId, byte[] hash, CancellationToken cancellation);

/// <summary>
/// The operations on one member's key ring, as exchanges. They are always encrypted with a key that both sides have, even while the pool
/// accepts and sends plain messages. Thread-safe.
/// </summary>
public sealed class KeyRingExchange(IKeyRing? ring, TimeProvider time, ILogger log)
{
    private readonly Lock _gate = new();
    private readonly HashSet<string> _running = [];
    private readonly LogPace _pace = new(1);

    /// <summary>Must agree to each change that another member sends. Null if the key is proof enough.</summary>
    public ConfirmKeyChange? Confirm { get; set; }

    /// <summary>True while this member sends the request with this hash, for a caller whose token it has checked.</summary>
    public bool IsRunning(ReadOnlySpan<byte> hash)
    {
        lock (_gate)
            return _running.Contains(Convert.ToHexString(hash));
    }

    /// <summary>Encodes a request. The random end makes each request unique.</summary>
    internal static byte[] Request(KeyRingAction action, ReadOnlyMemory<byte> key, string serverId = "") => FieldWriter.ToBytes(writer =>
    {
        writer.Byte(PoolExchange.Version);
        writer.Byte((byte)ExchangeKind.KeyRing);
        writer.Byte((byte)action);
        writer.Bytes(key.Span);
        writer.Text(serverId);
        writer.Bytes(RandomNumberGenerator.GetBytes(16));
    });

    internal static IReadOnlyList<string> Keys(ReadOnlySpan<byte> answer) => new FieldReader(answer).TextList() ?? [];

    internal void SetRunning(byte[] request, bool isRunning)
    {
        string hash = Convert.ToHexString(SHA256.HashData(request));
        lock (_gate)
            _ = isRunning ? _running.Add(hash) : _running.Remove(hash);
    }

    /// <exception cref="PacketExchangeException">The operation was refused; the text is for the operator.</exception>
    internal async ValueTask<ReadOnlyMemory<byte>> AnswerAsync(
        string from, ReadOnlyMemory<byte> request, bool isSealed, CancellationToken cancellation)
    {
        PoolExchange.KindOf(request.Span, out ReadOnlySpan<byte> body);
        var reader = new FieldReader(body);
        var action = (KeyRingAction)reader.Byte();
        byte[] key = reader.Bytes().ToArray(), hash = SHA256.HashData(request.Span);
        string serverId = reader.AtEnd ? "" : reader.Text();
        if (ring is not { IsEnabled: true })
            throw new PacketExchangeException(action == KeyRingAction.List ? "Keyring is empty (encryption not enabled)" : "No keyring to modify (encryption not enabled)");
        // With encrypt_verify_incoming = false, this node accepts plain messages. Only members with a key may still see or change the keys.
        if (!isSealed)
            throw new PacketExchangeException("Key ring operations must be encrypted");
        if (action == KeyRingAction.List)
            return FieldWriter.ToBytes(writer => writer.TextList(ring.Keys));
        string? refusal = Confirm is null || IsRunning(hash) ? null : await Confirm(serverId, hash, cancellation).ConfigureAwait(false);
        refusal ??= Apply(ring, action, key, from);
        if (refusal is null)
            return FieldWriter.ToBytes(static writer => writer.TextList([]));
        if (_pace.MayWrite(0, (long)time.GetElapsedTime(0).TotalMilliseconds, out long leftOut))
            GossipLog.KeyChangeRefused(log, NameOf(action), from, refusal + LogPace.More(leftOut));
        throw new PacketExchangeException(refusal);
    }

    private static string NameOf(KeyRingAction action) => action.ToString().ToLowerInvariant();

    private string? Apply(IKeyRing keys, KeyRingAction action, byte[] key, string from)
    {
        string[] before = [.. keys.Keys];
        string? refusal = action switch
        {
            KeyRingAction.Install => keys.Install(key),
            KeyRingAction.Use => keys.Use(key),
            KeyRingAction.Remove => keys.Remove(key),
            _ => "unknown operation",
        };
        (string name, IReadOnlyList<string> after) = (NameOf(action), keys.Keys);
        if (!after.SequenceEqual(before))
            GossipLog.KeyRingChanged(log, name, from, after.Count);
        return refusal;
    }
}
