using System.Buffers;
using System.Text;
using Praetor.Api.Dns.Answers;
using Praetor.Api.Dns.Lookups;
using Praetor.Api.Dns.Names;
using Praetor.Api.Dns.Sockets;
using Praetor.Api.Dns.Wire;
using Praetor.Core.Acl;

namespace Praetor.Api.Dns.Forwarding;

/// <summary>The last reply of a server or a view to each question, for when no server answers (dns 10.1). Thread-safe.</summary>
/// <param name="backend">Options, DNS token, clock and log.</param>
/// <param name="callerOf">Returns the same caller for a token until its rights change; null if they are unknown or have ended. Must not block.</param>
internal sealed class LastReplies(DnsBackend backend, Func<string, Caller?> callerOf)
{
    /// <summary>When the recent names take this much, they become the older ones, and the older ones are dropped.</summary>
    public const int GenerationBytes = 4 * 1024 * 1024;

    /// <summary>Replies kept for one name. They differ in record type, transport and EDNS.</summary>
    private const int MaxForms = 16;

    /// <summary>Upper estimate for the objects around a reply.</summary>
    private const int OverheadBytes = 384;

    private const int RecursionDesired = 0x01;
    private const int CheckingDisabled = 0x10;

    private readonly Lock _gate = new();
    private Dictionary<string, List<Kept>> _recent = new(StringComparer.Ordinal);
    private Dictionary<string, List<Kept>> _older = new(StringComparer.Ordinal);
    private int _recentBytes;
    private string _token = "";
    private Caller? _caller;
    private long? _rightsChangedAt;
    private volatile int _drops;

    /// <summary>Changes when replies are dropped other than for room. One that was noted before must then be noted again.</summary>
    public int Drops => _drops;

    /// <summary>Notes the result of an attempt, unless it is for a person or still lacks hosts.</summary>
    public void Note(ReadOnlySpan<byte> packet, LateAsker asker, PooledReply reply)
    {
        ReadOnlySpan<byte> bytes = reply.Array is { } frame ? frame.AsSpan(IDnsAnswers.LengthBytes, reply.Length) : [];
        if (asker.Reader is null && reply.Length != Responder.NeedsHosts)
            Note(packet, asker.Transport, asker.Token ?? "", bytes);
    }

    /// <summary>Keeps a reply without an error. Any other ends all replies for the name, which is gone or may no longer be read.</summary>
    /// <param name="packet">The request.</param>
    /// <param name="transport">Its transport.</param>
    /// <param name="token">The DNS token that the server has applied. Secret.</param>
    /// <param name="reply">The server's reply; empty if it left the question to recursors.</param>
    public void Note(ReadOnlySpan<byte> packet, DnsTransport transport, string token, ReadOnlySpan<byte> reply)
    {
        if (!IsKept(packet, out DnsRequest request) || token != backend.Token())
            return;
        string name = NameOf(request);
        bool isGood = reply.Length >= DnsLimits.HeaderBytes + request.Question.Length && (reply[3] & 0xF) == (int)ResponseCode.NoError;
        Kept? kept = isGood ? new Kept(FormOf(request, transport), reply.ToArray(), backend.Time.GetTimestamp()) : null;
        lock (_gate)
        {
            FollowRights(token);
            if (_recent.Remove(name, out List<Kept>? forms))
                _recentBytes -= SizeOf(name, forms);
            else
                _older.Remove(name, out forms);
            if (kept is not null)
                Add(name, forms ?? [], kept);
            else if (forms is not null)
                _drops++;
        }
    }

    /// <summary>Returns the last reply to this question, rewritten for the request; null if there is none that may be used.</summary>
    public PooledReply? Find(ReadOnlySpan<byte> packet, DnsTransport transport)
    {
        if (!IsKept(packet, out DnsRequest request) || Find(NameOf(request), FormOf(request, transport)) is not { } kept)
            return null;
        TimeSpan age = backend.Time.GetElapsedTime(kept.ReceivedAt);
        if (age >= backend.Settings.Options.LastKnownMaxAge)
            return null;
        byte[] frame = ArrayPool<byte>.Shared.Rent(IDnsAnswers.LengthBytes + kept.Reply.Length);
        Span<byte> reply = frame.AsSpan(IDnsAnswers.LengthBytes, kept.Reply.Length);
        kept.Reply.CopyTo(reply);
        // A reply repeats the id, two flags, and the question with its upper and lower case (dns 1).
        packet[..2].CopyTo(reply);
        reply[2] = (byte)((reply[2] & ~RecursionDesired) | (packet[2] & RecursionDesired));
        reply[3] = (byte)((reply[3] & ~CheckingDisabled) | (packet[3] & CheckingDisabled));
        request.Question.CopyTo(reply[DnsLimits.HeaderBytes..]);
        backend.MarkLastKnown(reply, request.Question.Length, "server", age);
        return new PooledReply(frame, reply.Length, []);
    }

    /// <summary>True if a reply of this age could be used: it is young enough, and the DNS token still has the rights it had.</summary>
    public bool Allows(TimeSpan age)
    {
        lock (_gate)
        {
            FollowRights(backend.Token());
            return _caller is not null && age < backend.Settings.Options.LastKnownMaxAge
                && (_rightsChangedAt is not { } changed || age < backend.Time.GetElapsedTime(changed));
        }
    }

    /// <summary>Drops all replies.</summary>
    public void Clear()
    {
        lock (_gate)
        {
            _recent.Clear();
            _older.Clear();
            _recentBytes = 0;
            _drops++;
        }
    }

    private static string NameOf(in DnsRequest request)
    {
        Span<byte> lower = stackalloc byte[request.Name.Length];
        NameText.ToLower(request.Name, lower);
        return Encoding.Latin1.GetString(lower);
    }

    private static Form FormOf(in DnsRequest request, DnsTransport transport)
    {
        EdnsRequest edns = request.Edns;
        string subnet = edns.HasSubnet ? Convert.ToHexString([(byte)edns.SubnetFamily, edns.SubnetPrefixBits, .. edns.SubnetAddress]) : "";
        return new Form(request.Type, transport, edns.Present ? edns.UdpSizeBytes : -1, edns.IsDnssecOk, subnet);
    }

    private static int SizeOf(string name, List<Kept> forms)
    {
        int bytes = sizeof(char) * name.Length;
        foreach (Kept each in forms)
            bytes += OverheadBytes + each.Reply.Length + (sizeof(char) * each.Form.Subnet.Length);
        return bytes;
    }

    private bool IsKept(ReadOnlySpan<byte> packet, out DnsRequest request) =>
        DnsRequestParser.Parse(packet, out request) == RequestVerdict.Question && request is { OpCode: 0, Type: not RecordType.Axfr } && backend.Settings.Options.LastKnownMaxAge > TimeSpan.Zero;

    private Kept? Find(string name, Form form)
    {
        lock (_gate)
        {
            FollowRights(backend.Token());
            return _caller is null ? null : (_recent.GetValueOrDefault(name) ?? _older.GetValueOrDefault(name))?.Find(each => each.Form == form);
        }
    }

    private void Add(string name, List<Kept> forms, Kept kept)
    {
        forms.RemoveAll(each => each.Form == kept.Form);
        if (forms.Count == MaxForms)
            forms.RemoveAt(0);
        forms.Add(kept);
        int bytes = SizeOf(name, forms);
        if (_recentBytes + bytes > GenerationBytes)
            (_older, _recent, _recentBytes) = (_recent, new(StringComparer.Ordinal), 0);
        _recent.Add(name, forms);
        _recentBytes += bytes;
    }

    /// <summary>Drops the replies that were given to another token or under other rights. The first replies arrive before the rights are known, and stay.</summary>
    private void FollowRights(string token)
    {
        Caller? caller = callerOf(token);
        bool hasChanged = _caller is not null && !ReferenceEquals(caller, _caller);
        if (hasChanged)
            _rightsChangedAt = backend.Time.GetTimestamp();
        if (hasChanged || token != _token)
            Clear();
        (_token, _caller) = (token, caller);
    }

    /// <summary>What decides a reply besides the name.</summary>
    private readonly record struct Form(RecordType Type, DnsTransport Transport, int EdnsBytes, bool IsDnssecOk, string Subnet);

    private sealed record Kept(Form Form, byte[] Reply, long ReceivedAt);
}
