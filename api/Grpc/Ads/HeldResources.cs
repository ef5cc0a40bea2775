using System.Globalization;
using Praetor.Core.Mesh.Supply;
using Praetor.Core.Mesh.Xds;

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
    private readonly HashSet<XdsType> _listed = [];
    private long _keptBytes;
    private long _lastBytes;
    private AccessMark? _first;
    private uint _nonces;

    /// <summary>An estimate of its memory.</summary>
    public long SizeBytes => _keptBytes + _lastBytes;

    /// <summary>All marks as one; null if there is none.</summary>
    public AccessMark? Mark { get; private set; }

    /// <summary>Takes a request. Only the first one of a type lists versions.</summary>
    public void Note(DeltaRequest request)
    {
        _lastBytes = BytesOf(request);
        bool isListing = XdsTypes.Of(request.TypeUrl) is { } type and (XdsType.Listener or XdsType.Route) && _listed.Add(type);
        // The first request of the stream stays in memory, too.
        _keptBytes += isListing || _keptBytes == 0 ? _lastBytes : 0;
        if (isListing)
            NoteMarked(request, request.TypeUrl == XdsType.Route.Url() ? _routes : _listeners);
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

    /// <summary>A version counts several times, for the digests that are cut out of it.</summary>
    private static long BytesOf(DeltaRequest request) =>
        request.Subscribe.Concat(request.Unsubscribe).Concat(request.InitialVersions.Keys).Append(request.TypeUrl).Append(request.Nonce)
            .Append(request.Error ?? "").Sum(static text => BytesOfAName + (2L * text.Length))
        + request.InitialVersions.Values.Sum(static version => 8L * version.Length);

    private string NextNonce() => (++_nonces).ToString("x8", CultureInfo.InvariantCulture);

    /// <summary>Adds the names with a mark to a list.</summary>
    private void NoteMarked(DeltaRequest request, List<string> marked)
    {
        int before = _digests.Count;
        foreach ((string name, string version) in request.InitialVersions)
        {
            if (AccessMark.In(version) is not { } mark)
                continue;
            marked.Add(name);
            _first ??= mark;
            // A stream may have broken while it changed to a new key. Digests of the other key would count as a change.
            if (mark.Seal == _first.Seal)
                _digests.UnionWith(mark.Digests);
        }

        if (_first is not null && (Mark is null || _digests.Count > before))
            Mark = _first with { Digests = [.. _digests] };
    }
}
