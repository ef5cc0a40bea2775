using Praetor.Api.Dns.Answers;
using Praetor.Api.Dns.Wire;
using Praetor.Core.State.Catalog.Rosters;

namespace Praetor.Api.Dns.Draws;

/// <summary>The kind of a question and its settings, as far as they decide what is drawn.</summary>
/// <param name="Type">A, AAAA or SRV; ANY for all other questions about a service; NS for the servers of the domain.</param>
/// <param name="OnlyPassing">True to require that all checks pass; false only excludes critical ones.</param>
/// <param name="CountsDuplicates">True with <c>a_record_limit</c>, which counts instances and not their different addresses.</param>
internal readonly record struct DrawRule(RecordType Type, bool OnlyPassing, bool CountsDuplicates = false)
{
    /// <summary>True if weights decide the order. SRV records carry their weights, which the client applies.</summary>
    public bool IsOfAddresses => Type is not (RecordType.Srv or RecordType.Ns);

    public bool IsHealthy(RosterEntry entry) => OnlyPassing ? entry.AllPassing : entry.NotCritical;

    /// <summary>Returns the rule for a question about a service.</summary>
    public static DrawRule Of(RecordType asked, bool onlyPassing, DnsOptions options) => asked == RecordType.Srv
        ? new(asked, onlyPassing)
        : new(asked is RecordType.A or RecordType.Aaaa ? asked : RecordType.Any, onlyPassing, options.ARecordLimit > 0);
}

/// <summary>The instances of a service that a question asks for. Tag and port are in lower case, and empty for any.</summary>
internal readonly ref struct Wish(DrawRule rule, ReadOnlySpan<char> tag = default, ReadOnlySpan<char> port = default)
{
    public DrawRule Rule { get; } = rule;

    public ReadOnlySpan<char> Tag { get; } = tag;

    public ReadOnlySpan<char> Port { get; } = port;

    public bool Matches(InstanceAnswers instance) => (Rule.OnlyPassing ? instance.Health.AllPassing : !instance.Health.IsCritical)
        && (Tag.IsEmpty || instance.HasTag(Tag)) && instance.HasPort(Port);
}
