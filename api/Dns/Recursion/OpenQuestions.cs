using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Security.Cryptography;
using Praetor.Api.Dns.Names;
using Praetor.Api.Dns.Wire;

namespace Praetor.Api.Dns.Recursion;

/// <summary>
/// The questions that wait for recursors. It finds those that a recursor sends back to this agent (dns 9), which no address tells: NAT
/// can lead a loopback address away from the agent, and any other address to it. Thread-safe.
/// </summary>
/// <remarks>
/// A question with the id of an open one has either come back, or its client has repeated it. So it goes out under a new random id,
/// which no client knows. Only a loop brings that one back, too.
/// </remarks>
internal sealed class OpenQuestions
{
    /// <summary>New ids that must come back. With many clients that ask for one name, one or two can do so by chance.</summary>
    private const int MaxReturns = 3;

    /// <summary>How often each question had come back when it was sent.</summary>
    private readonly ConcurrentDictionary<Key, int> _returns = new();

    /// <summary>Notes a question until the result is disposed. Returns null if it runs in a loop.</summary>
    public Open? Add(ReadOnlyMemory<byte> request)
    {
        _ = DnsRequestParser.Parse(request.Span, out DnsRequest parsed);
        var key = new Key(parsed.Id, parsed.Name.IsEmpty ? "" : NameText.ToText(parsed.Name), parsed.Type);
        if (_returns.TryAdd(key, 0))
            return new Open(this, key, request, isRepeated: false);
        int returns = _returns.GetValueOrDefault(key);
        if (returns >= MaxReturns)
            return null;
        // Far fewer questions may wait than there are ids, so this ends soon.
        do
            key = key with { Id = (ushort)RandomNumberGenerator.GetInt32(ushort.MaxValue + 1) };
        while (key.Id == parsed.Id || !_returns.TryAdd(key, returns + 1));
        byte[] renamed = request.ToArray();
        BinaryPrimitives.WriteUInt16BigEndian(renamed, key.Id);
        return new Open(this, key, renamed, isRepeated: true);
    }

    /// <summary>What a forwarding server leaves unchanged.</summary>
    internal readonly record struct Key(ushort Id, string Name, RecordType Type);

    /// <summary>A question that waits.</summary>
    internal sealed class Open(OpenQuestions all, Key key, ReadOnlyMemory<byte> request, bool isRepeated) : IDisposable
    {
        /// <summary>The message for the recursors.</summary>
        public ReadOnlyMemory<byte> Request => request;

        /// <summary>True if the same question was open already, so that this one has a new id.</summary>
        public bool IsRepeated => isRepeated;

        public void Dispose() => all._returns.TryRemove(key, out _);
    }
}
