namespace Praetor.Core.Mesh.Xds;

/// <summary>
/// The resources of one type on one stream: what the proxy should have, asks for and has. Each change of an entry ends in
/// <see cref="Review"/>, which keeps the queues true, so that sending never has to search.
/// </summary>
internal sealed class ResourceLedger(XdsType type, bool isDelta)
{
    /// <summary>For names without a resource, which only the proxy has brought up. It is enough for about 20,000.</summary>
    internal const int MaxUnknownBytes = 8 << 20;

    private const int BytesOfAnEntry = 256;

    /// <summary>For the marks in the versions from an earlier stream. Beyond it, such resources are sent again.</summary>
    private const int MaxMarkBytes = 2 << 20;

    private readonly Dictionary<string, TrackedResource> _entries = new(StringComparer.Ordinal);
    private long _unknownBytes;
    private long _markBytes;

    /// <summary>The versions that the proxy has of routes and secrets which this stream has not sent yet.</summary>
    private Dictionary<string, string>? _keptVersions;

    /// <summary>All that is retired stays only for open connections, so the proxy is not behind.</summary>
    private bool _areRetiredSpared;

    public XdsType Type => type;

    public Dictionary<string, TrackedResource>.ValueCollection Entries => _entries.Values;

    /// <summary>What is to be sent, the oldest first.</summary>
    public LinkedList<TrackedResource> Due { get; } = new();

    /// <summary>What differs, but is not sent again without an occasion.</summary>
    public LinkedList<TrackedResource> Refused { get; } = new();

    /// <summary>Listeners or routes with rules that the proxy may not have yet.</summary>
    public List<TrackedResource> Urgent { get; } = [];

    /// <summary>The proxy has sent a request of this type.</summary>
    public bool IsOpen { get; set; }

    public bool IsWildcard { get; private set; }

    public int RetiredCount { get; private set; }

    /// <summary>An estimate of its memory. A resource counts as much as an entry, because most are shared.</summary>
    public long SizeBytes => _unknownBytes + _markBytes + (2L * BytesOfAnEntry * _entries.Count);

    /// <summary>Changes with any resource of the type, and is the same on all streams that have the same.</summary>
    public ulong Fingerprint { get; private set; }

    public TrackedResource? Find(string name) => _entries.GetValueOrDefault(name);

    public bool Covers(TrackedResource entry) => IsWildcard || entry.IsNamed;

    /// <summary>Makes room for so many entries at once. A table that grows by itself doubles, and each stream has five.</summary>
    public void Reserve(int count) => _entries.EnsureCapacity(count);

    /// <summary>Returns whether the configuration has changed by this.</summary>
    public bool Put(XdsResource resource, bool isRetired = false)
    {
        TrackedResource entry = Find(resource.Name) ?? Add(resource.Name);
        bool returns = entry.IsRetired && !isRetired, isNew = entry.Wanted?.Version != resource.Version, changed = returns || isNew;
        entry.IsUnsent |= returns && (isNew || entry.Place is not null);
        // The texts of a request are this stream's own copies; those of a resource are shared.
        if (entry.Wanted is null)
        {
            _entries.Remove(entry.Name);
            _entries.Add(entry.Name = resource.Name, entry);
        }

        if (entry.Held == resource.Version)
            (entry.Held, entry.IsInherited) = (resource.Version, false);
        bool hasNewRules = resource.Rules != entry.Wanted?.Rules || entry.Refusal is not null
            || (type == XdsType.Route ? returns : entry.IsInFlight);
        Want(entry, resource);
        if (changed && hasNewRules)
            Hurry(entry);
        SetRetired(entry, isRetired);
        Review(entry);
        return changed;
    }

    /// <summary>Lets a resource with rules leave before its turn.</summary>
    public void Hurry(TrackedResource entry)
    {
        if (entry.Wanted is { Rules: not 0 } && !Urgent.Contains(entry))
            Urgent.Add(entry);
    }

    /// <summary>The version of routes or a secret from an earlier stream, until this one has sent the name; otherwise null.</summary>
    public string? KeptVersionOf(TrackedResource entry) => _keptVersions?.GetValueOrDefault(entry.Name);

    public bool HasKeptRules(TrackedResource entry) => entry.Wanted!.HasRulesOf(KeptVersionOf(entry));

    public void NoteSent(TrackedResource entry)
    {
        Urgent.Remove(entry);
        if (_keptVersions?.Remove(entry.Name) == true && _keptVersions.Count == 0)
            _keptVersions = null;
    }

    /// <summary>Retires what the configuration no longer has. Returns whether there was any.</summary>
    public bool RetireAllBut(HashSet<string> names)
    {
        int before = RetiredCount;
        foreach (TrackedResource entry in Entries)
        {
            if (entry.Wanted is not null && !names.Contains(entry.Name))
                SetRetired(entry, true);
        }

        return RetiredCount > before;
    }

    /// <summary>Lets go of what is retired.</summary>
    /// <param name="isUsed">Says what is to be spared. Optional.</param>
    public void Release(Predicate<TrackedResource>? isUsed = null)
    {
        _areRetiredSpared = true;
        if (RetiredCount == 0)
            return;
        foreach (TrackedResource entry in Entries)
        {
            if (entry.IsRetired && isUsed?.Invoke(entry) != true)
                Release(entry);
        }
    }

    /// <summary>Lets go of one retired resource.</summary>
    public void Release(TrackedResource entry)
    {
        Want(entry, null);
        SetRetired(entry, false);
        Review(entry);
    }

    public void SetWildcard(bool isWildcard)
    {
        if (IsWildcard == isWildcard)
            return;
        IsWildcard = isWildcard;
        foreach (TrackedResource entry in Entries)
            Review(entry);
    }

    public void Subscribe(string name)
    {
        TrackedResource entry = Admit(name);
        entry.IsNamed = true;
        Hurry(entry);
        Owe(entry);
    }

    public void Unsubscribe(string name)
    {
        if (Find(name) is not { IsNamed: true } entry)
            return;
        entry.IsNamed = false;
        _keptVersions?.Remove(name);
        // Under a wildcard, an incremental client needs a response to know whether to keep the resource.
        if (isDelta)
            Owe(entry);
        else
            Review(entry);
    }

    /// <summary>Takes note of a version that the proxy has from an earlier stream.</summary>
    public void Assume(string name, string version)
    {
        TrackedResource entry = Admit(name);
        entry.IsNamed |= !IsWildcard;
        int markLength = version.Length - XdsResource.PlainLength;
        entry.IsMarked = markLength > 0 && version[markLength - 1] == '/';
        bool isKept = markLength == 0 || (entry.IsMarked && _markBytes + (2L * markLength) <= MaxMarkBytes);
        _markBytes += isKept ? 2L * markLength : 0;
        if (type is XdsType.Route or XdsType.Secret && isKept)
            (_keptVersions ??= new(StringComparer.Ordinal))[entry.Name] = version[markLength..];
        (entry.IsUnsent, entry.IsInherited, entry.IsAtWork) = (false, entry.Wanted?.Version != version, true);
        if (entry.Wanted?.Version == version)
            entry.Held = entry.Wanted.Version;
        else
            entry.Held = isKept ? version : TrackedResource.Unknown;
        if (entry.Wanted is null && type.IsParent())
            SetRetired(entry, true);
        Review(entry);
    }

    /// <summary>Has the entry sent again, if the proxy subscribes to it.</summary>
    public void Owe(TrackedResource entry)
    {
        entry.IsOwed = true;
        entry.Held = TrackedResource.Unknown;
        Review(entry);
    }

    /// <summary>Puts an entry into the queue where it belongs, or forgets it. One in flight is reviewed when the answer comes.</summary>
    public void Review(TrackedResource entry)
    {
        entry.IsAtWork = entry.Held is not null && (entry.IsAtWork || entry.Held != TrackedResource.Unknown);
        if (entry.IsInFlight)
            return;
        if (!Covers(entry) || (entry.Wanted is null && !TellsAbsence(entry)))
            (entry.Held, entry.IsUnsent) = (null, true);
        entry.IsInherited &= Covers(entry);
        if (!Covers(entry) || !entry.Differs)
        {
            entry.IsOwed = entry.IsSuspect = false;
            entry.Refusal = null;
            entry.MoveTo(null);
        }
        else
        {
            entry.MoveTo(entry.Refusal is null || entry.IsSuspect || entry.IsOwed ? Due : Refused);
        }

        if (entry is { Wanted: null, Held: null, IsNamed: false })
        {
            SetRetired(entry, false);
            _entries.Remove(entry.Name);
            _unknownBytes -= BytesOf(entry.Name);
        }
    }

    public XdsStatus Status()
    {
        List<string> accepted = [], pending = [], missing = [];
        List<XdsRefusal> refused = [];
        foreach (TrackedResource entry in Entries.Where(Covers).OrderBy(static entry => entry.Name, StringComparer.Ordinal))
        {
            if (entry.Refusal is { } words && (!entry.IsSuspect || AwaitsClusters(entry)))
                refused.Add(new(entry.Name, words));
            else if (entry is { Wanted: null, IsNamed: true })
                missing.Add(entry.Name);
            else
                (entry.Differs || (entry.IsRetired && !_areRetiredSpared) ? pending : accepted).Add(entry.Name);
        }

        return new(type, accepted, pending, refused, missing)
        {
            Absent = [.. refused.Select(static each => each.Name).Where(name => !_entries[name].IsAtWork)],
            // Refused routes leave the older ones at work, with their rules.
            KeepsOldRules = refused.Exists(each => type == XdsType.Route || _entries[each.Name] is { IsAtWork: true, Wanted.Rules: not 0 }),
        };
    }

    /// <summary>True for refused rules that were offered early and alone. Their next offer waits for the clusters, perhaps long.</summary>
    private static bool AwaitsClusters(TrackedResource entry) => entry is { Wanted.Rules: not 0, IsInFlight: false };

    private static long BytesOf(string name) => BytesOfAnEntry + (2L * name.Length);

    /// <summary>Missing endpoints and secrets are reported as removed: a cluster that waits for them blocks all others in Envoy.</summary>
    private bool TellsAbsence(TrackedResource entry) =>
        type.IsParent() || (isDelta && type != XdsType.Route && entry.IsOwed);

    private TrackedResource Admit(string name)
    {
        if (Find(name) is { } known)
            return known;
        if (_unknownBytes + BytesOf(name) > MaxUnknownBytes)
            throw new XdsRequestException($"too many names of resources that do not exist, of the type {type.Url()}");
        return Add(name);
    }

    private TrackedResource Add(string name)
    {
        _unknownBytes += BytesOf(name);
        return _entries[name] = new(name);
    }

    private void Want(TrackedResource entry, XdsResource? resource)
    {
        if (entry.Wanted?.Version != resource?.Version)
        {
            entry.Refusal = null;
            entry.IsSuspect = false;
        }

        _unknownBytes += BytesOf(entry.Name) * ((resource is null ? 1 : 0) - (entry.Wanted is null ? 1 : 0));
        Fingerprint ^= (entry.Wanted?.Fingerprint ?? 0) ^ (resource?.Fingerprint ?? 0);
        entry.Wanted = resource;
        // A version without rules must not leave early in the place of one with rules: a listener would overtake its routes.
        if (resource is null or { Rules: 0 })
            Urgent.Remove(entry);
    }

    private void SetRetired(TrackedResource entry, bool isRetired)
    {
        if (entry.IsRetired != isRetired)
            RetiredCount += isRetired ? 1 : -1;
        _areRetiredSpared &= entry.IsRetired || !isRetired;
        entry.IsRetired = isRetired;
    }
}
