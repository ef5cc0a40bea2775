using System.Globalization;

namespace Praetor.Core.Mesh.Xds;

/// <summary>Makes the responses of one type, one at a time, and enters the proxy's answers into the ledger.</summary>
internal sealed class TypeSender(XdsType type, bool isDelta, TypeSender? children = null)
{
    private List<Offer>? _offers;
    private string? _nonce;
    private string? _lastRefusal;
    private bool _hasResponded;
    private bool _mayRetry;

    public ResourceLedger Ledger { get; } = new(type, isDelta);

    /// <summary>Nothing is in flight, and nothing is to be sent.</summary>
    public bool IsIdle => _offers is null && !HasNews;

    /// <summary>It is idle, and the proxy has refused nothing of the present configuration.</summary>
    public bool IsSettled => IsIdle && Ledger.Refused.All(static entry => entry.IsRetired);

    /// <summary>The proxy waits for a resource, or has not yet confirmed one that it waited for.</summary>
    public bool IsAwaited =>
        _offers?.Exists(static offer => offer.WasOwed || offer.Entry.IsOwed) == true
        || (Ledger.Due.Count > 0 && Ledger.Due.Any(static entry => entry.IsOwed));

    /// <summary>The first response is sent even if it is empty: Envoy does not start without it.</summary>
    private bool HasNews => Ledger.IsOpen && (!_hasResponded || Ledger.Due.Count > 0);

    /// <summary>What such a response lacks is deleted.</summary>
    private bool SendsWholeSets => !isDelta && type.IsParent();

    /// <summary>Gives the resource that was refused longest ago one more chance.</summary>
    public void AllowRetry() => _mayRetry = Ledger.Refused.Count > 0;

    /// <summary>The next response, if there is one to make and the last one is answered.</summary>
    public XdsResponse? Next(bool retries, ref uint nonces)
    {
        if (_offers is not null || !(HasNews || (retries && _mayRetry && Ledger.Refused.Count > 0)))
            return null;
        _mayRetry &= HasNews;
        _offers = Choose();
        _hasResponded = true;
        _nonce = (++nonces).ToString("x8", CultureInfo.InvariantCulture);
        List<XdsResource> resources = new(_offers.Count);
        List<string> removed = [];
        foreach ((TrackedResource entry, XdsResource? resource, _) in _offers)
        {
            if (resource is not null)
                resources.Add(resource);
            else if (isDelta)
                removed.Add(entry.Name);
            if (resource is not null && entry.Differs)
                children?.Resend(resource.Children);
            entry.IsInFlight = true;
            entry.IsOwed = false;
            entry.MoveTo(null);
        }

        return new(type, _nonce, isDelta ? "" : Ledger.Fingerprint.ToString("x16", CultureInfo.InvariantCulture), resources, removed);
    }

    public bool Awaits(string nonce) => _offers is not null && nonce == _nonce;

    /// <summary>Enters an ACK or a NACK. Returns the proxy's words if they are news.</summary>
    public string? Answer(string nonce, string? error)
    {
        if (_offers is not { } offers || nonce != _nonce)
            return null;
        _offers = null;
        string? words = error is null ? null : XdsRefusal.Clean(error);
        bool isNews = words is not null && words != _lastRefusal
            && (offers.Count == 0 || offers.Exists(static offer => offer.Entry.Refusal is null));
        foreach (Offer offer in offers)
        {
            if (words is null)
                Accept(offer);
            else
                Refuse(offer, words, offers.Count == 1);
            offer.Entry.IsInFlight = false;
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
        offer.Entry.IsSuspect = false;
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
            if (Ledger.Find(names[i]) is { } child)
                Ledger.Owe(child);
        }
    }

    private List<Offer> Choose()
    {
        if (SendsWholeSets)
            return [.. Ledger.Entries.Where(Ledger.Covers).Select(Offer.Of)];
        if (!HasNews)
            return [Offer.Of(Ledger.Refused.First!.Value)];
        if (Ledger.Due.First?.Value is { Refusal: not null } alone)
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
            if (entry is { Refusal: null, Wanted: not null })
                offers.Add(Offer.Of(entry));
        }

        return offers;
    }

    /// <summary>One part of a response: a resource, or that there is none.</summary>
    private sealed record Offer(TrackedResource Entry, XdsResource? Resource, bool WasOwed)
    {
        public static Offer Of(TrackedResource entry) => new(entry, entry.Wanted, entry.IsOwed);
    }
}
