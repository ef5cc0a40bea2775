using System.Globalization;

namespace Praetor.Core.Mesh.Xds;

/// <summary>Makes the responses of one type, and enters the proxy's answers into the ledger.</summary>
internal sealed class TypeSender(XdsType type, bool isDelta, TypeSender? children = null)
{
    /// <summary>The most responses whose answers are awaited. Only early ones are sent beside another.</summary>
    internal const int MaxFlights = 16;

    private readonly List<Flight> _flights = new(1);
    private string? _lastRefusal;
    private bool _hasResponded;
    private bool _mayRetry;

    public ResourceLedger Ledger { get; } = new(type, isDelta);

    /// <summary>Nothing is in flight, and nothing is to be sent.</summary>
    public bool IsIdle => _flights.Count == 0 && !HasNews;

    /// <summary>It is idle, and the proxy has refused nothing of the present configuration.</summary>
    public bool IsSettled => IsIdle && Ledger.Refused.All(static entry => entry.IsRetired);

    /// <summary>The proxy waits for a resource, or has not yet confirmed one that it waited for.</summary>
    public bool IsAwaited =>
        _flights.Exists(static flight => flight.Offers.Exists(static offer => offer.WasOwed || offer.Entry.IsOwed))
        || (Ledger.Due.Count > 0 && Ledger.Due.Any(static entry => entry.IsOwed));

    /// <summary>A name has returned to the configuration while its stand-in is on its way. It is due only after the answer.</summary>
    public bool HasReturnedInFlight => _flights.Exists(static flight => flight.Offers.Exists(static offer => offer.Entry.IsUnsent));

    public bool MaySendEarly => isDelta && Ledger.IsOpen;

    public bool HasAnswer { get; private set; }

    /// <summary>The proxy has had an earlier stream, on which it may have refused resources.</summary>
    public bool IsReconnected { get; set; }

    /// <inheritdoc cref="XdsStream.Spare"/>
    public Func<XdsType, string, bool>? IsSpared { get; set; }

    /// <summary>The first response is sent even if it is empty: Envoy does not start without it.</summary>
    private bool HasNews => Ledger.IsOpen && (!_hasResponded || Ledger.Due.Count > 0);

    /// <summary>What such a response lacks is deleted.</summary>
    private bool SendsWholeSets => !isDelta && type.IsParent();

    /// <summary>Gives the resource that was refused longest ago one more chance.</summary>
    public void AllowRetry() => _mayRetry = Ledger.Refused.Count > 0;

    /// <summary>Gives each refused resource one more chance, also those whose NACK is still on its way.</summary>
    public void RetryAll()
    {
        _flights.ForEach(static flight => flight.IsTentative = true);
        while (Ledger.Refused.First?.Value is { } entry)
        {
            entry.IsSuspect = true;
            Ledger.Hurry(entry);
            Ledger.Review(entry);
        }
    }

    /// <summary>The next response, if there is one to make and the last one is answered.</summary>
    /// <param name="retries">True if a refused resource may be offered again.</param>
    /// <param name="nonces">The counter of the stream.</param>
    /// <param name="prelude">A response that must leave before it. Optional.</param>
    public XdsResponse? Next(bool retries, ref uint nonces, out XdsResponse? prelude)
    {
        prelude = null;
        if (_flights.Count > 0 || !(HasNews || (retries && _mayRetry && Ledger.Refused.Count > 0)))
            return null;
        _mayRetry &= HasNews;
        List<Offer> offers = Choose();
        if (offers.Count == 0 && Ledger.Due.Count > 0)
            return null;
        if (type == XdsType.Secret)
            prelude = Respell(offers, ref nonces);
        return Send(offers, isEarly: false, ref nonces);
    }

    /// <summary>
    /// A response, whatever is unanswered. After a NACK its resources are offered again in their turn. So are those of the oldest
    /// response if there are too many, since its answer is no longer awaited.
    /// </summary>
    public XdsResponse Early(List<TrackedResource> entries, ref uint nonces)
    {
        XdsResponse response = Send(entries.ConvertAll(Offer.Of), isEarly: true, ref nonces);
        if (_flights is { Count: > MaxFlights } and [var oldest, ..])
        {
            _flights.RemoveAt(0);
            foreach ((TrackedResource entry, _, _) in oldest.Offers)
            {
                (entry.Held, entry.IsInFlight) = (TrackedResource.Unknown, IsInFlight(entry));
                Ledger.Review(entry);
            }
        }

        return response;
    }

    /// <summary>An empty response, unless any was sent before.</summary>
    public XdsResponse? Greet(ref uint nonces) => _hasResponded ? null : Send([], isEarly: true, ref nonces);

    public bool Awaits(string nonce) => IndexOf(nonce) >= 0;

    /// <summary>True if the newest unanswered response with a resource removes it.</summary>
    public bool IsRemoving(TrackedResource entry) =>
        _flights.SelectMany(static flight => flight.Offers).LastOrDefault(offer => offer.Entry == entry) is { Resource: null };

    /// <summary>Enters an ACK or a NACK. Returns the proxy's words if they are news.</summary>
    public string? Answer(string nonce, string? error)
    {
        if (IndexOf(nonce) is not (>= 0 and int index))
            return null;
        Flight flight = _flights[index];
        List<Offer> offers = flight.Offers;
        _flights.RemoveAt(index);
        HasAnswer = true;
        if (flight.IsPrelude)
            return null;
        string? words = error is null ? null : XdsRefusal.Clean(error);
        bool isNews = words is not null && words != _lastRefusal
            && (offers.Count == 0 || offers.Exists(static offer => offer.Entry.Refusal is null));
        foreach (Offer offer in offers)
        {
            if (words is null)
                Accept(offer);
            else
                Refuse(offer, words, offers.Count == 1 && !flight.IsTentative);
            if (words is not null && (offers.Count > 1 || offer.Entry.Refusal is null))
                Ledger.Hurry(offer.Entry);
            offer.Entry.IsInFlight = _flights.Count > 0 && IsInFlight(offer.Entry);
            Ledger.Review(offer.Entry);
        }

        if (isNews || (words is null && IsSettled))
            _lastRefusal = words;
        return isNews ? words : null;
    }

    private static void Accept(Offer offer)
    {
        offer.Entry.Held = offer.Entry.IsOwed ? TrackedResource.Unknown : offer.Resource?.Version;
        offer.Entry.Refusal = null;
        offer.Entry.IsSuspect = offer.Entry.IsInherited = false;
    }

    private int IndexOf(string nonce)
    {
        int index = _flights.Count - 1;
        while (index >= 0 && _flights[index].Nonce != nonce)
            index--;
        return index;
    }

    private bool IsInFlight(TrackedResource entry) => _flights.Exists(flight => flight.Offers.Exists(offer => offer.Entry == entry));

    private static string NextNonce(ref uint nonces) => (++nonces).ToString("x8", CultureInfo.InvariantCulture);

    /// <summary>
    /// Returns a response with other spellings of the secrets that Envoy may have refused; null if there are none. After it Envoy tries
    /// the real ones anew, so that its answer to those is true. The answer to this response tells nothing.
    /// </summary>
    private XdsResponse? Respell(List<Offer> offers, ref uint nonces)
    {
        // A kept version is known until this stream has sent the name, whether the request or the configuration came first.
        bool MayBeRefused(Offer offer) => offer.Entry.Refusal is not null || (Ledger.KeptVersionOf(offer.Entry) is { } kept
            ? kept != offer.Resource!.Version
            : IsReconnected && offer.Entry.IsUnsent);

        List<XdsResource> others = offers.FindAll(each => each.Resource?.Respelled is not null && MayBeRefused(each))
            .ConvertAll(static each => each.Resource!.Respelled!);
        if (others.Count == 0)
            return null;
        _flights.Add(new(NextNonce(ref nonces), []) { IsPrelude = true });
        return new(type, _flights[^1].Nonce, "", others, []);
    }

    private XdsResponse Send(List<Offer> offers, bool isEarly, ref uint nonces)
    {
        string nonce = NextNonce(ref nonces);
        _flights.Add(new(nonce, offers) { IsTentative = isEarly });
        _hasResponded = true;
        List<XdsResource> resources = new(offers.Count);
        List<string> removed = [];
        foreach ((TrackedResource entry, XdsResource? resource, _) in offers)
        {
            bool hasIntentions = entry.IsMarked || resource?.IsMarked == true;
            bool isSent = hasIntentions || !entry.IsAtWork || IsSpared?.Invoke(type, entry.Name) != true;
            if (isSent && resource is not null)
                resources.Add(resource);
            else if (isSent && isDelta)
                removed.Add(entry.Name);
            if (isSent && resource is not null && (entry.Differs || entry.IsInFlight))
                children?.Resend(resource.Children);
            entry.IsMarked = resource?.IsMarked == true;
            entry.IsInFlight = true;
            entry.IsOwed = entry.IsUnsent = false;
            entry.MoveTo(null);
            Ledger.NoteSent(entry);
        }

        return new(type, nonce, isDelta ? "" : Ledger.Fingerprint.ToString("x16", CultureInfo.InvariantCulture), resources, removed);
    }

    /// <summary>A NACK says neither which resource is bad nor which were applied. So each of several is offered again alone.</summary>
    private void Refuse(Offer offer, string words, bool wasAlone)
    {
        TrackedResource entry = offer.Entry;
        if (SendsWholeSets && entry.Held == offer.Resource?.Version)
            return;
        if (!wasAlone)
            entry.Held = TrackedResource.Unknown;
        bool isOutdated = entry.Wanted?.Version != offer.Resource?.Version;
        entry.Refusal = isOutdated ? null : words;
        entry.IsSuspect = !isOutdated && !wasAlone && !SendsWholeSets;
        entry.IsOwed |= offer.WasOwed && (isOutdated || entry.IsSuspect);
    }

    /// <summary>Envoy warms a changed parent anew, and does not ask for the children that it has already subscribed to.</summary>
    private void Resend(IReadOnlyList<string> names)
    {
        for (int i = 0; i < names.Count; i++)
        {
            // Routes with rules have left just before their listener, and serve it at once.
            if (Ledger.Find(names[i]) is { } child && !(isDelta && child is { IsInFlight: true, Wanted.Rules: not 0 }))
                Ledger.Owe(child);
        }
    }

    private List<Offer> Choose()
    {
        if (SendsWholeSets)
            return [.. Ledger.Entries.Where(Ledger.Covers).Select(Offer.Of)];
        if (!HasNews)
            return [Offer.Of(Ledger.Refused.First!.Value)];
        LinkedListNode<TrackedResource>? first = Ledger.Due.First;
        while (first is not null && AwaitsMembers(first.Value))
            first = first.Next;
        if (first?.Value is { Refusal: not null } alone)
            return [Offer.Of(alone)];
        List<Offer> offers = new(Ledger.Due.Count);
        foreach (TrackedResource entry in Ledger.Due)
        {
            // Removals come first, also when a NACK splits the response: a new listener may need the port of an old one.
            if (entry is { Refusal: null, Wanted: null })
                offers.Add(Offer.Of(entry));
        }

        foreach (TrackedResource entry in Ledger.Due)
        {
            if (entry is { Refusal: null, Wanted: not null } && !AwaitsMembers(entry))
                offers.Add(Offer.Of(entry));
        }

        return offers;
    }

    /// <summary>Envoy puts an aggregate to work at once, also with cold members. So it replaces a cluster only after them.</summary>
    private bool AwaitsMembers(TrackedResource entry) => entry is { Held: not null, Wanted.Members: { Count: > 0 } members }
        && (children?.IsAwaited == true || members.Any(IsDueMember));

    /// <summary>Aggregates do not wait for each other: they may form a circle.</summary>
    private bool IsDueMember(string name) => Ledger.Find(name) is { Wanted.Members.Count: 0 } member && member.Place?.List == Ledger.Due;

    /// <summary>A response without an answer.</summary>
    private sealed record Flight(string Nonce, List<Offer> Offers)
    {
        /// <summary>A NACK may be due to something else that the proxy lacked at the time.</summary>
        public bool IsTentative { get; set; }

        /// <summary>It has only other spellings of the next response.</summary>
        public bool IsPrelude { get; init; }
    }

    /// <summary>One part of a response: a resource, or that there is none.</summary>
    private sealed record Offer(TrackedResource Entry, XdsResource? Resource, bool WasOwed)
    {
        public static Offer Of(TrackedResource entry) => new(entry, entry.Wanted, entry.IsOwed);
    }
}
