using System.Globalization;
using Praetor.Api.Grpc.Xds;
using Praetor.Core.Mesh.Supply;
using Praetor.Core.Mesh.Xds;
using Praetor.Core.State.Catalog;

namespace Praetor.Api.Grpc.Ads;

/// <summary>
/// What a refused Envoy has listed of its listeners and routes, and the responses that close them (dataplane 11.5). These have only
/// its own names. Not thread-safe.
/// </summary>
/// <param name="shared">Encodes.</param>
internal sealed class HeldResources(AdsResources shared)
{
    /// <summary>It equals no version of a configuration, so the next stream replaces such routes.</summary>
    private const string ClosedVersion = "closed";

    private const int BytesOfAName = 128;

    private readonly List<string> _listeners = [];
    private readonly List<string> _routes = [];
    private readonly HashSet<string> _digests = new(StringComparer.Ordinal);
    private string[]? _otherListeners;
    private bool _hasListedRoutes;
    private AccessMark? _first;
    private uint _nonces;

    /// <summary>An estimate of its memory.</summary>
    public long SizeBytes { get; private set; }

    /// <summary>All marks as one; null if there is none.</summary>
    public AccessMark? Mark { get; private set; }

    /// <summary>Takes a request. Only the first one of a type lists versions.</summary>
    public void Note(DeltaRequest request)
    {
        XdsType? type = XdsTypes.Of(request.TypeUrl);
        if (type == XdsType.Listener && _otherListeners is null)
        {
            _otherListeners = NoteMarked(request, _listeners);
        }
        else if (type == XdsType.Route && !_hasListedRoutes)
        {
            _hasListedRoutes = true;
            NoteMarked(request, _routes);
        }
    }

    /// <summary>True if it has listed its listeners, and none of them can take the callers of a registration: it was closed before.</summary>
    public bool AdmitsNobody(ServiceRecord proxy)
    {
        // A user's own listener may have any name. Those of upstreams end in their address.
        bool MayBePublic(string name) => proxy.Kind != ServiceKinds.ConnectProxy
            || name.Split(':') is [_] or [EntranceName.Public, ..] || name.EndsWith($":{proxy.Port}", StringComparison.Ordinal);
        return _listeners.Count == 0 && _otherListeners is { } others && !Array.Exists(others, MayBePublic);
    }

    /// <summary>Returns the responses that close what is still open. Open connections follow their routes, so these come first.</summary>
    public List<XdsResponse> Close()
    {
        List<XdsResponse> responses = [];
        XdsResource Closed(string name) => new(XdsType.Route, name, shared.ClosedRoutes(name).Bytes) { Version = ClosedVersion };
        if (_routes.Count > 0)
            responses.Add(new(XdsType.Route, NextNonce(), "", _routes.ConvertAll(Closed), []));
        if (_listeners.Count > 0)
            responses.Add(new(XdsType.Listener, NextNonce(), "", [], [.. _listeners]));
        _routes.Clear();
        _listeners.Clear();
        return responses;
    }

    private string NextNonce() => (++_nonces).ToString("x8", CultureInfo.InvariantCulture);

    /// <summary>Adds the names with a mark to a list, and returns the others.</summary>
    private string[] NoteMarked(DeltaRequest request, List<string> marked)
    {
        List<string> others = [];
        int before = _digests.Count;
        foreach ((string name, string version) in request.InitialVersions)
        {
            SizeBytes += BytesOfAName + (2L * name.Length) + (8L * version.Length);
            AccessMark? mark = AccessMark.In(version);
            (mark is null ? others : marked).Add(name);
            _first ??= mark;
            // A stream may have broken while it changed to a new key. Digests of the other key would count as a change.
            if (mark is not null && mark.Seal == _first!.Seal)
                _digests.UnionWith(mark.Digests);
        }

        if (_first is not null && (Mark is null || _digests.Count > before))
            Mark = _first with { Digests = [.. _digests] };
        return [.. others];
    }
}
