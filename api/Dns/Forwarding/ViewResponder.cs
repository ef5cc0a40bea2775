using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Praetor.Api.Dns.Answers;
using Praetor.Api.Dns.Lookups;
using Praetor.Api.Dns.Names;
using Praetor.Api.Dns.Wire;
using Praetor.Core.Background;
using Praetor.Core.Views;
using Praetor.Core.Views.Following;

namespace Praetor.Api.Dns.Forwarding;

/// <summary>
/// Answers a datagram from a current view of this datacenter, into the buffer of its loop. It remembers each question for a second. Only
/// the first in that time, and the first after a change, keeps the view alive and goes to <see cref="LastReplies"/>.
/// One for each loop; not thread-safe.
/// </summary>
internal sealed class ViewResponder(DnsViews views, DnsBackend backend, LastReplies last, ulong seed)
{
    private const int MaxQuestions = 8192;
    private const int MaxSubnetBytes = 16;
    private const int FormChars = 6;
    private const int KeyChars = FormChars + ((MaxSubnetBytes + DnsLimits.NameBytes + 1) / sizeof(char));

    private static readonly TimeSpan s_memory = TimeSpan.FromSeconds(1);

    private volatile Recent? _recent;

    private Responder Responder => field ??= new Responder(backend, seed);

    /// <summary>Returns the length of the reply; 0 if the question needs more than a current view.</summary>
    [SkipLocalsInit]
    public int Answer(ReadOnlySpan<byte> packet, ReadOnlySpan<byte> client, Span<byte> reply)
    {
        if (!backend.Settings.Options.AllowStale || DnsRequestParser.Parse(packet, out DnsRequest request) != RequestVerdict.Question
            || request.OpCode != 0 || request.Edns.SubnetAddress.Length > MaxSubnetBytes)
            return 0;
        long begun = backend.Meters?.Begin() ?? 0;
        ReadOnlySpan<char> key = KeyOf(request, stackalloc char[KeyChars]);
        Known? repeated = Recall(key);
        if ((repeated ?? Learn(key, packet, reply)) is not { NeedsMore: false } known)
            return 0;
        var inputs = new ResolvedInputs(null, null, View: known.State, IsInHurry: true);
        int length = Responder.Answer(packet, new DnsClientInfo(DnsTransport.Udp, client), reply, inputs);
        known.NeedsMore = length is <= 0 and not Responder.NeedsBuild;
        if (length <= 0)
            return 0;
        if (repeated is null)
        {
            last.Note(packet, DnsTransport.Udp, known.View.Token, reply[..length]);
            if ((reply[3] & 0xF) == (int)ResponseCode.NameError)
                views.NoteAbsence(known.Topic, known.View.Token);
        }

        views.CountHit();
        backend.Meters?.Answered(begun, ZoneKind.Catalog, request.Type);
        return length;
    }

    /// <summary>All by which <see cref="LastReplies"/> tells questions apart.</summary>
    private static ReadOnlySpan<char> KeyOf(scoped in DnsRequest request, Span<char> key)
    {
        EdnsRequest edns = request.Edns;
        key.Clear();
        int flags = (edns.Present ? 1 : 0) | (edns.HasSubnet ? 2 : 0) | (edns.IsDnssecOk ? 4 : 0);
        (key[0], key[1], key[2]) = ((char)request.Type, (char)flags, (char)edns.UdpSizeBytes);
        (key[3], key[4], key[5]) = ((char)edns.SubnetFamily, (char)edns.SubnetPrefixBits, (char)edns.SubnetAddress.Length);
        Span<byte> rest = MemoryMarshal.AsBytes(key[FormChars..]);
        edns.SubnetAddress.CopyTo(rest);
        NameText.ToLower(request.Name, rest[edns.SubnetAddress.Length..]);
        return key[..(FormChars + ((edns.SubnetAddress.Length + request.Name.Length + 1) / sizeof(char)))];
    }

    /// <summary>Returns a recent question, unless anything has changed that decides its reply.</summary>
    private Known? Recall(ReadOnlySpan<char> key) =>
        _recent?.Questions is { } all && all.GetAlternateLookup<ReadOnlySpan<char>>().TryGetValue(key, out Known? known)
        && ReferenceEquals(known.Settings, backend.Settings) && known.Drops == last.Drops && known.View.Token == backend.Token()
        && views.ReadAtOnce(known.View, known.Topic) is { } content && known.IsOf(content)
            ? known
            : null;

    private Known? Learn(ReadOnlySpan<char> key, ReadOnlySpan<byte> packet, Span<byte> scratch)
    {
        if (Responder.TryAnswerWithoutState(packet, DnsTransport.Udp, scratch, out _)
            || Responder is not { AskedDatacenter: "", AskedTopic: { } topic }
            || views.FindExisting(topic, backend.Token()) is not { } view || views.ReadAtOnce(view, topic) is not { } content)
            return null;
        if (_recent is not { } recent)
        {
            _recent = recent = new Recent(new(StringComparer.Ordinal), []);
            Duties.OfProcess.Track("DNS questions", ForgetLaterAsync());
        }

        // The questions to one view share its state, whose visible root is then made once.
        ViewedState state = recent.LastOfView.GetValueOrDefault(view) is { } earlier && earlier.IsOf(content)
            ? earlier.State
            : new(content.Root, content.Rights.Caller.Authorizer, LastKnownAge: null);
        var known = new Known(view, topic, content.Version, state, backend.Settings, last.Drops);
        if (recent.Questions.Count < MaxQuestions)
            recent.Questions[key.ToString()] = recent.LastOfView[view] = known;
        return known;
    }

    private async Task ForgetLaterAsync()
    {
        await backend.Time.Delay(s_memory).ConfigureAwait(false);
        _recent = null;
    }

    private sealed record Recent(Dictionary<string, Known> Questions, Dictionary<View, Known> LastOfView);

    private sealed record Known(View View, ViewTopic Topic, object Version, ViewedState State, AnswerSettings Settings, int Drops)
    {
        /// <summary>True if the reply needs a server or a recursor.</summary>
        public bool NeedsMore { get; set; }

        public bool IsOf(ViewContent content) =>
            ReferenceEquals(content.Version, Version) && ReferenceEquals(content.Rights.Caller.Authorizer, State.Rights);
    }
}
