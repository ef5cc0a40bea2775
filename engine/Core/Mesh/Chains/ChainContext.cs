using Praetor.Core.Codec;
using Praetor.Core.Mesh.Entries;

namespace Praetor.Core.Mesh.Chains;

/// <summary>What the parts of one compilation share: the entries, the protocol that all services must agree on, the first refusal, and the limits. Use once.</summary>
internal sealed class ChainContext(IConfigEntries entries, ChainRequest request, Func<string, bool>? mayRead, List<string>? blamed)
{
    /// <summary>Maximum number of routes, splits and targets. It bounds the time of a compilation, whatever the entries say.</summary>
    public const int MaxParts = 10_000;

    /// <summary>Maximum number of redirects, or of splitters below each other.</summary>
    public const int MaxDepth = 100;

    /// <summary>Maximum length of the names of one target together. They are repeated in all its parts.</summary>
    public const int MaxNameLength = 1024;

    /// <summary>Maximum number of changes of headers in all splits. Nested splitters multiply them.</summary>
    public const int MaxHeaders = 100_000;

    private readonly ProxyDefaults? _proxyDefaults = entries.Find(ProxyDefaults.Description, ProxyDefaults.Global);
    private int _parts;
    private long _headers;

    public ChainRequest Request { get; } = request;

    /// <summary>Settings of all services. Optional.</summary>
    public ProxyDefaults? ProxyDefaults => _proxyDefaults;

    /// <summary>Why there is no chain; null so far.</summary>
    public string? Refusal { get; private set; }

    /// <summary>The protocol of all services that were visited; empty before the first one.</summary>
    public string Protocol { get; private set; } = "";

    /// <summary>True for a service that the reader of the chain may not read. It is a target, and only its protocol counts.</summary>
    public bool IsHidden(string service) => mayRead?.Invoke(service) == false;

    /// <summary>Returns an entry of a service; null if there is none, or if the service is hidden.</summary>
    public T? Find<T>(EntryKind<T> kind, string service) where T : ConfigEntry, new() =>
        IsHidden(service) ? null : entries.Find(kind, service);

    /// <summary>Ends the compilation. Returns false, so that callers can pass it on.</summary>
    public bool Refuse(string text, params ReadOnlySpan<string> names)
    {
        blamed?.AddRange(Refusal is null ? names : []);
        Refusal ??= text;
        return false;
    }

    /// <summary>Counts a route, split or target. False if there are too many.</summary>
    public bool Count() => ++_parts <= MaxParts || Refuse($"discovery chain {GoQuote.Quote(Request.Service)} has more than {MaxParts} routes, splits and targets");

    /// <summary>Counts the changes of headers of a split. False if there are too many.</summary>
    public bool CountHeaders(int changes) => (_headers += changes) <= MaxHeaders || Refuse($"discovery chain {GoQuote.Quote(Request.Service)} has more than {MaxHeaders} changes of headers");

    /// <summary>False if the names of a target are too long.</summary>
    public bool IsShort(TargetName name) => name.Service.Length + name.Subset.Length + name.Datacenter.Length + name.Peer.Length <= MaxNameLength
        || Refuse($"the names of service, subset, datacenter and peer of a target have more than {MaxNameLength} characters");

    /// <summary>False if entries refer to each other over too many steps.</summary>
    public bool IsWithin(int depth) => depth <= MaxDepth || Refuse($"discovery chain {GoQuote.Quote(Request.Service)} has more than {MaxDepth} splitters or redirects in a row");

    /// <summary>Checks that a service has the protocol of those before it.</summary>
    public bool Visit(string service)
    {
        string protocol = ChainCompiler.ProtocolOf(entries, service);
        if (Protocol.Length == 0)
            Protocol = protocol;
        return protocol == Protocol || Refuse(
            $"discovery chain {GoQuote.Quote(Request.Service)} uses inconsistent protocols; service {GoQuote.Quote(service)} "
            + $"has {GoQuote.Quote(protocol)} which is not {GoQuote.Quote(Protocol)}", service, protocol, Protocol);
    }
}
