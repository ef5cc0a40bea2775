using Microsoft.Extensions.Logging;
using Praetor.Api.Dns.Answers;
using Praetor.Api.Dns.Names;
using Praetor.Api.Dns.Wire;

namespace Praetor.Api.Dns.Lookups;

/// <summary>
/// Resolves host names: those in served domains from the catalog, others through recursors if configured (dns 5). Without recursors they
/// stay a plain CNAME.
/// </summary>
public sealed class HostResolver(DnsZone zone, ILogger logger)
{
    /// <summary>Maximum number of host names in a chain; a longer one counts as a loop.</summary>
    public const int MaxDepth = 3;

    /// <summary>Maximum number of hosts to resolve for one answer.</summary>
    public const int MaxWanted = 32;

    private readonly Question[] _questions = [new(), new(), new()];
    private readonly RecordList _dropped = new();

    /// <summary>Looks up names; set once by the owner.</summary>
    internal CatalogLookup? Lookup { get; set; }

    /// <summary>Adds the aliases and addresses of a host name.</summary>
    /// <param name="scope">State of the query.</param>
    /// <param name="host">An address with a host name.</param>
    /// <param name="type">A, AAAA or ANY. For other types the client follows the alias itself.</param>
    /// <param name="answers">Receives the records.</param>
    /// <param name="depth">Number of host names followed so far.</param>
    /// <param name="isImported">True for an address from a peer.</param>
    public void Resolve(LookupScope scope, AddressChoice host, RecordType type, RecordList answers, int depth, bool isImported = false)
    {
        if (type is not (RecordType.A or RecordType.Aaaa or RecordType.Any))
            return;
        Span<byte> lowerName = stackalloc byte[DnsLimits.NameBytes];
        lowerName = lowerName[..host.HostName.Length];
        NameText.ToLower(host.HostName, lowerName);
        if (zone.Match(lowerName, out _) is null)
        {
            ResolveElsewhere(scope, host, type, lowerName, answers);
            return;
        }

        // A peer means its own catalog. It could also make one question cost a large lookup for each of its instances.
        if (isImported)
            return;
        if (scope.IsOfView)
        {
            scope.LacksRows = true;
            return;
        }

        if (depth >= MaxDepth)
        {
            DnsLog.InfiniteRecursion(logger, NameText.ToText(host.HostName));
            return;
        }
        Question question = _questions[depth];
        question.Set(host.HostName, type, host.Target, zone);
        Lookup?.Answer(scope, question, answers, _dropped, depth + 1);
        _dropped.Clear();
    }

    /// <summary>Adds the records from recursors. If they were not queried yet, records that the host is needed.</summary>
    private static void ResolveElsewhere(LookupScope scope, AddressChoice host, RecordType type, ReadOnlySpan<byte> lowerName,
        RecordList answers)
    {
        if (!scope.Settings.Options.Recurses)
            return;
        if (scope.Resolved is null)
        {
            if (scope.Wanted.Count < MaxWanted)
                scope.Wanted.Add(lowerName.ToArray());
            return;
        }

        // Equal names must be the same object, because compression and trimming compare references.
        List<(byte[] Wire, WireName Name)> names = [(lowerName.ToArray(), host.Target!)];
        foreach (HostRecord record in scope.Resolved.Of(lowerName))
        {
            // A client agent of the last release sends IPv4 addresses for any question.
            bool isAsked = type == RecordType.Any || record.Type == type || record.Type == RecordType.Cname;
            if (!isAsked || NameOf(record.Owner, names) is not { } owner)
                continue;
            WireName? target = record.Type == RecordType.Cname ? NameOf(record.Data, names) : null;
            if (record.Type != RecordType.Cname || target is not null)
                answers.Add(new AnswerRecord { Type = record.Type, Owner = owner, Target = target, Data = target is null ? record.Data : null, TtlS = record.TtlS });
        }
    }

    private static WireName? NameOf(byte[] wire, List<(byte[] Wire, WireName Name)> names)
    {
        byte[] lower = new byte[wire.Length];
        NameText.ToLower(wire, lower);
        foreach ((byte[] known, WireName name) in names)
        {
            if (known.AsSpan().SequenceEqual(lower))
                return name;
        }

        if (WireName.OfWire(wire) is not { } made)
            return null;
        names.Add((lower, made));
        return made;
    }
}
