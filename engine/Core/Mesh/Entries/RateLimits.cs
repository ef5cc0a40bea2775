using Praetor.Core.Codec;

namespace Praetor.Core.Mesh.Entries;

/// <summary>How many requests a service takes (dataplane 12.10).</summary>
public sealed partial class RateLimits : IDocument
{
    /// <summary>The limits of each instance. Optional.</summary>
    [Field(FieldStyle.Shown)] public InstanceRate? InstanceLevel { get; private set; }
}

/// <summary>A rate with its burst.</summary>
[Field(FieldStyle.Shown | FieldStyle.Last)]
public abstract class RequestRate : IDocument
{
    /// <summary>0 for no limit.</summary>
    public long RequestsPerSecond { get; internal set; }

    /// <summary>Requests that pass at once after a pause; 0 for as many as in one second.</summary>
    public long RequestsMaxBurst { get; internal set; }

    internal void ValidateRate(string prefix, bool isRequired, EntryProblems problems)
    {
        problems.AddIf(RequestsPerSecond < (isRequired || RequestsMaxBurst > 0 ? 1 : 0), $"{prefix}RequestsPerSecond must be greater than 0");
        problems.AddIf(RequestsMaxBurst < 0, $"{prefix}RequestsMaxBurst cannot be negative");
    }
}

/// <summary>The rate of the requests to one instance that no route limits.</summary>
public sealed partial class InstanceRate : RequestRate
{
    /// <summary>Paths with rates of their own; null if there are none.</summary>
    [Field(FieldStyle.Shown | FieldStyle.Last)] public IReadOnlyList<RouteRate>? Routes { get; private set; }

    internal void Validate(EntryProblems problems)
    {
        const string Prefix = "invalid rate_limits config: ";
        ValidateRate(Prefix, isRequired: false, problems);
        problems.CheckCount($"{Prefix}Routes", Routes);
        for (int i = 0; i < Routes?.Count; i++)
        {
            (RouteRate route, string subject) = (Routes[i], $"{Prefix}Routes[{i}]");
            problems.AddIf(route is { PathExact: "", PathPrefix: "", PathRegex: "" }, $"{subject} needs one of PathExact, PathPrefix, or PathRegex");
            HttpRules.ValidatePath(subject, $"{subject} ", route.PathExact, route.PathPrefix, route.PathRegex, problems);
            route.ValidateRate($"{subject} ", isRequired: true, problems);
        }
    }
}

/// <summary>The rate of the requests for some paths. Exactly one of the conditions is given.</summary>
public sealed partial class RouteRate : RequestRate
{
    /// <summary>The whole path.</summary>
    public string PathExact { get; private set; } = "";

    /// <summary>Its beginning.</summary>
    public string PathPrefix { get; private set; } = "";

    /// <summary>A regular expression for the whole path.</summary>
    public string PathRegex { get; private set; } = "";

    /// <summary>The condition in the form that routers use.</summary>
    public RouteHttpMatch Match => new() { PathExact = PathExact, PathPrefix = PathPrefix, PathRegex = PathRegex };
}
