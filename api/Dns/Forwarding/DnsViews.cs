using System.Buffers;
using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Praetor.Api.Dns.Answers;
using Praetor.Api.Dns.Lookups;
using Praetor.Api.Dns.Names;
using Praetor.Api.Dns.Sockets;
using Praetor.Api.Dns.Wire;
using Praetor.Core.Views;
using Praetor.Core.Views.Following;
using Praetor.Core.Views.Publishing;
using Praetor.Runtime.Views;

namespace Praetor.Api.Dns.Forwarding;

/// <summary>Answers about a service or node on a client agent, from its view or from the list of names (dns 10.2). Thread-safe.</summary>
/// <param name="views">The agent's views.</param>
/// <param name="backend">Options and clock.</param>
/// <param name="responders">Write the replies.</param>
/// <param name="last">The last replies. They decide what may be used while no server answers.</param>
/// <param name="seed">Seed for the order of answers about other datacenters.</param>
internal sealed class DnsViews(ViewFollower views, DnsBackend backend, ResponderPool responders, LastReplies last, ulong seed)
{
    /// <summary>Responders are kept for so many other datacenters. Only one that has sent rows gets them.</summary>
    private const int MaxOthers = 64;

    /// <summary>A stream that has missed a pulse may lead to a frozen server.</summary>
    private static readonly TimeSpan s_silenceLimit = TimeSpan.FromMilliseconds(Publisher.PulseMs + 1000);

    /// <summary>How long a stale answer waits for the agent's own writes.</summary>
    private static readonly TimeSpan s_ownWritesLimit = TimeSpan.FromSeconds(1);

    /// <summary>Views that were without a stream when a server answered for them, and how far they had come.</summary>
    private readonly ConditionalWeakTable<View, Progress> _outdated = [];

    /// <summary>The responders of other datacenters, and the settings that they were made with.</summary>
    private readonly ConcurrentDictionary<string, Tuple<AnswerSettings, ResponderPool>> _others = new(StringComparer.Ordinal);

    private readonly NameList _services = new(views, ViewKind.ServiceNames, absencesNeeded: 2, backend.Time);

    /// <summary>Each node that joins costs a row for each agent with this list, so a few mistyped names must not begin it.</summary>
    private readonly NameList _nodes = new(views, ViewKind.NodeNames, absencesNeeded: 32, backend.Time);

    /// <summary>Returns null if no view knows about the topic. A question that comes again begins one.</summary>
    /// <remarks><paramref name="elsewhere"/> is another datacenter, or empty. Lists of names are those of this one.</remarks>
    public ViewQuestion? Find(ViewTopic topic, string elsewhere, ReadOnlySpan<byte> packet, LateAsker asker, ResolvedHosts? hosts)
    {
        View? view = (elsewhere.Length == 0 ? ListWithout(topic, asker.Token) : null)
            ?? views.Find(asker.Token ?? "", topic, willRepeat: false, waits: false, elsewhere);
        return view is null ? null : new ViewQuestion(this, view, topic, packet.ToArray(), asker, hosts);
    }

    /// <summary>Returns the view of this datacenter that knows about a topic, or null. It begins none.</summary>
    public View? FindExisting(ViewTopic topic, string token) => ListWithout(topic, token) ?? views.FindExisting(token, topic);

    /// <summary>Returns the content of a view if it may answer without any wait; otherwise null.</summary>
    public ViewContent? ReadAtOnce(View view, ViewTopic topic) =>
        view.Content is { } content && HasLeader(content) && MayBeStale(content) && views.HasOwnWrites(view, content)
        && Covers(view, topic, content)
            ? content
            : null;

    /// <inheritdoc cref="ViewFollower.CountHit"/>
    public void CountHit() => views.CountHit();

    /// <summary>Notes that a name was not found. If that happens often, the agent follows all names of its kind.</summary>
    public void NoteAbsence(ViewTopic topic, string token) => ListOf(topic).NoteAbsence(token);

    /// <summary>Returns the reply that a server in contact with the leader would give; null if a server must be asked.</summary>
    public async ValueTask<PooledReply?> AnswerAsync(ViewQuestion question)
    {
        if (question.View.Content is not { } known || !HasLeader(known))
            return null;
        ViewContent? read = MayBeStale(known)
            ? await views.ReadStaleAsync(question.View, s_ownWritesLimit).ConfigureAwait(false)
            : await views.ReadAfterAsync(question.View, BarrierKind.Default).ConfigureAwait(false);
        if (read is not { } content || !HasLeader(content)
            || await AnswerAsync(question, content, lastKnownAge: null).ConfigureAwait(false) is not { } reply)
            return null;
        if (reply.Array is not null)
            views.CountHit();
        return reply;
    }

    /// <summary>Returns the reply for the time in which no server answers (dns 10.1); null if the view has none that may be used.</summary>
    public async ValueTask<PooledReply?> AnswerLastKnownAsync(ViewQuestion question)
    {
        // A view of another datacenter answers only while that does.
        if (question.View.Follower.Datacenter.Length > 0)
            return null;
        if (question.View.Content is not { } content || !last.Allows(views.AgeOf(content)))
            return null;
        if (_outdated.TryGetValue(question.View, out Progress? outdated) && ReferenceEquals(outdated, content.Progress))
            return null;
        // Recursors may be out of reach, too. The last reply has what they said.
        if (await AnswerAsync(question, content, views.AgeOf(content)).ConfigureAwait(false) is not { Array: { } frame } reply)
            return null;
        if (HasCode(reply, ResponseCode.NoError))
        {
            views.CountHit();
            return reply;
        }

        // The view has seen the name go, so its last replies are wrong.
        last.Note(question.Packet, question.Asker, reply);
        ArrayPool<byte>.Shared.Return(frame);
        return null;
    }

    /// <summary>Notes that a server has answered. A view without a stream must not bring back what it had before.</summary>
    public void NoteServerReply(View view)
    {
        if (view.Content is { } content && !HasStream(content))
            _outdated.AddOrUpdate(view, content.Progress);
    }

    /// <summary>True if there is a reply, and it has this code.</summary>
    public static bool HasCode(PooledReply reply, ResponseCode code) =>
        reply.Array is { } frame && (frame[IDnsAnswers.LengthBytes + 3] & 0xF) == (int)code;

    private NameList ListOf(ViewTopic topic) => topic.Kind == ViewKind.Node ? _nodes : _services;

    /// <summary>Names in an answer carry the datacenter of its rows, and addresses may be those for the WAN.</summary>
    private ResponderPool RespondersOf(View view)
    {
        (string datacenter, AnswerSettings settings) = (view.Follower.Datacenter, backend.Settings);
        if (datacenter.Length == 0)
            return responders;
        if (_others.TryGetValue(datacenter, out Tuple<AnswerSettings, ResponderPool>? known) && known.Item1 == settings)
            return known.Item2;
        if (_others.Count >= MaxOthers)
            _others.Clear();
        var zone = new DnsZone(backend.Zone.Domain, backend.Zone.AltDomain, datacenter, settings.Options.WanAddressesOutside);
        var there = new DnsBackend(zone, backend.Agent, backend.State, settings.Options, backend.Time, backend.Logger);
        return (_others[datacenter] = Tuple.Create(settings, new ResponderPool(there, seed))).Item2;
    }

    private bool HasStream(ViewContent content) => content.IsCurrent && views.AgeOf(content) <= s_silenceLimit;

    private bool HasLeader(ViewContent content) => HasStream(content) && content.Progress.Leader.IsKnown;

    private bool MayBeStale(ViewContent content) => backend.Settings.Options is { AllowStale: true } options
        && views.AgeOf(content) + TimeSpan.FromMilliseconds(content.Progress.Leader.AgeMs) <= options.MaxStale;

    private View? ListWithout(ViewTopic topic, string? token) =>
        ListOf(topic).View is { Content: { } all } names && names.Token == token && HasStream(all) && all.Find(topic.Name) is null
            ? names
            : null;

    /// <summary>False if the token has expired, or the name has appeared in the list that lacked it.</summary>
    private bool Covers(View view, ViewTopic topic, ViewContent content) =>
        (content.Rights.ExpirationTime is not { } end || end > backend.Time.GetUtcNow())
        && (view.Topic == topic || content.Find(topic.Name) is null);

    private async ValueTask<PooledReply?> AnswerAsync(ViewQuestion question, ViewContent content, TimeSpan? lastKnownAge)
    {
        if (!Covers(question.View, question.Topic, content))
            return null;
        var state = new ViewedState(content.Root, content.Rights.Caller.Authorizer, lastKnownAge);
        var inputs = new ResolvedInputs(question.Hosts, null, View: state, IsInHurry: true);
        ResponderPool pool = RespondersOf(question.View);
        PooledReply reply = pool.Answer(question.Packet, question.Asker, inputs, IDnsAnswers.LengthBytes);
        if (reply.Length is Responder.NeedsBuild or Responder.NeedsWalk)
        {
            reply = await pool.FinishAsync(reply, question.Packet, question.Asker, inputs, IDnsAnswers.LengthBytes, CancellationToken.None)
                .ConfigureAwait(false);
        }

        return reply.Length is Responder.NeedsServer or Responder.NeedsWalk ? null : reply;
    }
}

/// <summary>A question about a service or node, with the view that knows about it.</summary>
/// <param name="Views">Answers it.</param>
/// <param name="View">The view of the topic, or the list of names that lacks it.</param>
/// <param name="Topic">The service or node.</param>
/// <param name="Packet">A copy of the request, since a wait may outlive its buffer.</param>
/// <param name="Asker">The client, with the DNS token.</param>
/// <param name="Hosts">Hosts resolved by recursors; null if none were queried.</param>
internal sealed record ViewQuestion(DnsViews Views, View View, ViewTopic Topic, byte[] Packet, LateAsker Asker, ResolvedHosts? Hosts);
