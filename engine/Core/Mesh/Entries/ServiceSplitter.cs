using System.Globalization;
using Praetor.Core.Codec;

namespace Praetor.Core.Mesh.Entries;

/// <summary>
/// Divides the HTTP requests for a service by percentage among subsets or other services, as for a canary release. The entry has the name
/// of the service, whose protocol must be <c>http</c>, <c>http2</c> or <c>grpc</c>. The caller's proxy applies it after any router, and
/// draws anew for each request, so a client does not stay with one share (mesh 4.4).
/// </summary>
public sealed partial class ServiceSplitter() : ConfigEntry(Description), IDocument
{
    private const double WeightSteps = 100;

    /// <summary>The kind.</summary>
    public static readonly EntryKind<ServiceSplitter> Description = new("service-splitter", EntryRights.Service, Fields);

    /// <summary>
    /// The shares of the requests. At least one is required, and their weights must add up to 100. Two shares may have the same destination
    /// only if one of them changes headers.
    /// </summary>
    [Field(FieldStyle.Shown)] public IReadOnlyList<ServiceSplit>? Splits { get; private set; }

    /// <inheritdoc/>
    public override IEnumerable<string> ReferencedServices => (Splits ?? []).Select(static split => split.Service).Where(static name => name.Length > 0);

    internal override IEnumerable<HeaderChanges?> ChangedHeaders =>
        (Splits ?? []).SelectMany(static split => new[] { split.RequestHeaders, split.ResponseHeaders });

    internal override void Normalize()
    {
        foreach (ServiceSplit split in Splits ?? [])
            split.Weight = Math.Round(split.Weight * WeightSteps, MidpointRounding.AwayFromZero) / WeightSteps;
    }

    internal override void Validate(EntryProblems problems)
    {
        problems.AddIf(Name.Length == 0, "Name is required");
        problems.AddIf(Splits is null, "no splits configured");
        var seen = new HashSet<string>(StringComparer.Ordinal);
        foreach (ServiceSplit split in Splits ?? [])
        {
            // As in Consul, a split with changes of headers equals no other, whatever they are.
            if (split is not { RequestHeaders: null, ResponseHeaders: null })
                continue;
            string service = GoQuote.Quote(split.Service.Length > 0 ? split.Service : Name), subset = GoQuote.Quote(split.ServiceSubset);
            string place = $"namespace={GoQuote.Quote(split.Namespace)}, partition={GoQuote.Quote(split.Partition)}";
            problems.AddIf(!seen.Add($"{service} {subset} {place}"),
                $"split destination occurs more than once: service={service}, subset={subset}, {place}");
        }

        // Proxies would refuse them, and their sum can be beyond the range of numbers.
        problems.AddIf(Splits?.Any(static split => split.Weight is < 0 or > 100) == true, "each split weight must be between 0 and 100");
        double sum = Math.Round((Splits ?? []).Sum(static split => split.Weight * WeightSteps)) / WeightSteps;
        problems.AddIf(sum != 100, string.Create(CultureInfo.InvariantCulture, $"the sum of all split weights must be 100, not {sum:F6}"));
    }
}

/// <summary>A part of the requests.</summary>
public sealed partial class ServiceSplit : IDocument
{
    /// <summary>The percentage of the requests that this share receives, from 0 to 100. It is rounded to 0.01.</summary>
    [Field(FieldStyle.Shown)] public double Weight { get; internal set; }

    /// <summary>
    /// The service that receives the share, which must have the same protocol. Without it, this is the service that the entry is named
    /// after. Another service's own splitter divides the share further, unless <c>ServiceSubset</c> is set.
    /// </summary>
    public string Service { get; private set; } = "";

    /// <summary>
    /// A subset that the <c>service-resolver</c> of the receiving service defines. Without it, that resolver's <c>DefaultSubset</c>
    /// applies.
    /// </summary>
    public string ServiceSubset { get; private set; } = "";

    /// <summary>Only Consul Enterprise has this; a value is accepted and has no effect.</summary>
    public string Namespace { get; private set; } = "";

    /// <summary>Only Consul Enterprise has this; a value is accepted and has no effect.</summary>
    public string Partition { get; private set; } = "";

    /// <summary>Changes to the headers of this share's requests.</summary>
    public HeaderChanges? RequestHeaders { get; private set; }

    /// <summary>Changes to the headers of this share's responses.</summary>
    public HeaderChanges? ResponseHeaders { get; private set; }

    /// <summary>Number of changes of headers.</summary>
    internal int HeaderCount => (RequestHeaders?.Count ?? 0) + (ResponseHeaders?.Count ?? 0);

    /// <summary>
    /// The same split below one of another splitter, with the changes of both. For the same header of a request, this one decides; for one of a response, the outer one.
    /// </summary>
    internal ServiceSplit Below(ServiceSplit outer)
    {
        var both = (ServiceSplit)MemberwiseClone();
        both.RequestHeaders = HeaderChanges.Merge(outer.RequestHeaders, RequestHeaders);
        both.ResponseHeaders = HeaderChanges.Merge(ResponseHeaders, outer.ResponseHeaders);
        return both;
    }
}
