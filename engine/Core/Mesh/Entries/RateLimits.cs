using Praetor.Core.Codec;

namespace Praetor.Core.Mesh.Entries;

/// <summary>How many requests a service takes (dataplane 12.10).</summary>
public sealed partial class RateLimits : IDocument
{
    /// <summary>
    /// The limits that each sidecar applies to the requests for its own instance. The service as a whole accepts that rate times the number
    /// of its instances.
    /// </summary>
    [Field(FieldStyle.Shown)] public InstanceRate? InstanceLevel { get; private set; }
}

/// <summary>A rate with its burst.</summary>
[Field(FieldStyle.Shown | FieldStyle.Last)]
public abstract class RequestRate : IDocument
{
    /// <summary>
    /// The sustained number of requests a second that an instance accepts. It must be above 0 in a route, and wherever
    /// <c>RequestsMaxBurst</c> is set. Otherwise <c>0</c> means no limit.
    /// </summary>
    public long RequestsPerSecond { get; internal set; }

    /// <summary>How many requests may pass at once after a quiet period; this is the size of the token bucket.</summary>
    /// <value>RequestsPerSecond</value>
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
    /// <summary>
    /// Paths with limits of their own, which apply in place of the instance's limit; each needs exactly one of <c>PathExact</c>,
    /// <c>PathPrefix</c> and <c>PathRegex</c>. If several match, an exact path wins, then the first regular expression, then the longest
    /// prefix.
    /// </summary>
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
    /// <summary>Limits the requests with exactly this path, which must begin with <c>/</c>.</summary>
    public string PathExact { get; private set; } = "";

    /// <summary>Limits the requests whose path begins with this text, which must begin with <c>/</c>.</summary>
    public string PathPrefix { get; private set; } = "";

    /// <summary>Limits the requests whose whole path matches this regular expression (RE2 syntax).</summary>
    public string PathRegex { get; private set; } = "";

    /// <summary>The condition in the form that routers use.</summary>
    public RouteHttpMatch Match => new() { PathExact = PathExact, PathPrefix = PathPrefix, PathRegex = PathRegex };
}
