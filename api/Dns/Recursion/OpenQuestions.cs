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

    private readonly ConcurrentDictionary<Key, Open> _open = new();

    /// <summary>Notes a question until the result is disposed. Returns null if it runs in a loop.</summary>
    /// <param name="request">The message of the client.</param>
    /// <param name="suspects">In a loop, the recursors that may have led back to this agent.</param>
    public Open? Add(ReadOnlyMemory<byte> request, out string[] suspects)
    {
        suspects = [];
        _ = DnsRequestParser.Parse(request.Span, out DnsRequest parsed);
        var key = new Key(parsed.Id, parsed.Name.IsEmpty ? "" : NameText.ToText(parsed.Name), parsed.Type);
        var added = new Open(this, key, request, returns: 0);
        Open earlier = _open.GetOrAdd(key, added);
        if (earlier == added)
            return added;
        if (earlier.Returns >= MaxReturns)
        {
            suspects = earlier.Asked;
            return null;
        }

        byte[] renamed = request.ToArray();
        // Far fewer questions may wait than there are ids, so this ends soon.
        do
        {
            key = key with { Id = (ushort)RandomNumberGenerator.GetInt32(ushort.MaxValue + 1) };
            added = new Open(this, key, renamed, earlier.Returns + 1);
        }
        while (key.Id == parsed.Id || !_open.TryAdd(key, added));
        BinaryPrimitives.WriteUInt16BigEndian(renamed, key.Id);
        return added;
    }

    /// <summary>What a forwarding server leaves unchanged.</summary>
    internal readonly record struct Key(ushort Id, string Name, RecordType Type);

    /// <summary>A question that waits.</summary>
    internal sealed class Open(OpenQuestions all, Key key, ReadOnlyMemory<byte> request, int returns) : IDisposable
    {
        /// <summary>The message for the recursors.</summary>
        public ReadOnlyMemory<byte> Request => request;

        /// <summary>How often in a row the same question was open already, so that it got a new id.</summary>
        public int Returns => returns;

        /// <summary>The recursors that have got it. One that was given up may still send it back.</summary>
        public string[] Asked { get; set; } = [];

        public void Dispose() => all._open.TryRemove(key, out _);
    }
}
