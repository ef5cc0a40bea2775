using Praetor.Api.Http.Fairness;
using Praetor.Api.Http.Pipeline;
using Praetor.Core;
using Praetor.Core.State.Uploads;
using Praetor.Runtime.Admission;

namespace Praetor.Api.Http;

/// <summary>
/// Limits of the whole process. An agent has one instance, which its listeners share with the requests that other agents forward.
/// Thread-safe.
/// </summary>
internal sealed class HttpBudgets(HttpOptions options, AgentMemory? memory = null)
{
    /// <summary>The size of <see cref="LongTransactions"/>. The longest value fits in base64.</summary>
    public const int LongTransactionBytes = UploadLimits.MaxValueBytes / 2 * 3;

    /// <summary>The buffers of one of the <see cref="LargeAnswers"/>.</summary>
    public const int PassedAnswerBytes = 256 * 1024;

    /// <summary>The agent's memory. Optional.</summary>
    public AgentMemory? Memory => memory;

    /// <summary>Limits the requests with a body.</summary>
    public RequestBudget Bodies { get; init; } = memory?.Bodies ?? Fixed(HostShape.Current.RequestBytes);

    /// <summary>Limits the requests with a long head.</summary>
    public RequestBudget Heads { get; } = memory?.Heads ?? Fixed(HostShape.Current.LongHeadBytes);

    /// <summary>Turns for lists of the whole catalog.</summary>
    public RenderTurns Scans { get; } = new(HostShape.Current.RenderTurns, options.WholeListBytes);

    /// <summary>Turns for all other reads that render, so that they do not queue behind those.</summary>
    public RenderTurns Lookups { get; } = new(HostShape.Current.RenderTurns + 1, options.WholeListBytes);

    /// <summary>Limits the output buffers of long answers.</summary>
    public OutputBudget Output { get; } = new(options.OutputBudgetBytes);

    /// <summary>Limits the long answers that clients have not read yet.</summary>
    public UnreadAnswers Unread { get; } = new(options.UnreadAnswerBytes, reserveBytes: options.UnreadAnswerBytes / 4);

    /// <summary>Limits the bodies of long transactions in memory.</summary>
    public OutputBudget LongTransactions { get; } = new(LongTransactionBytes);

    /// <summary>Limits the large requests that are passed on at a time. Each needs a connection; a server allows 100 by default.</summary>
    public PlacesByDatacenter LargeRequests { get; } = new(32, share: 12);

    /// <summary>The same for large answers. They are apart, because a client needs no token to begin a request and never end it.</summary>
    public UnreadAnswers LargeAnswers { get; } = new(Math.Min(32 * PassedAnswerBytes, HostShape.Current.UnreadBytes));

    /// <summary>The lists that were too long to be shared.</summary>
    public LongForms LongForms { get; } = new();

    /// <summary>Limits the time of slow filters.</summary>
    public FilterTime Filters { get; } = new(options.FilterTime);

    /// <summary>Limits the processor time of all slow filters together.</summary>
    public FilterPace FilterPace { get; } =
        new(HostShape.Current.FilterCores, TimeProvider.System, OperatingSystem.IsLinux() ? WorkTimer.UsedUs : null);

    /// <summary>Answers requests whose caller lacks a right, and limits their log lines.</summary>
    public Denials Denials { get; } = new();

    /// <summary>Warns of tokens in the query string, at a limited rate.</summary>
    public QueryTokenWarnings QueryTokens { get; } = new();

    private static RequestBudget Fixed(long bytes) => new(bytes, static () => long.MaxValue / 2, TimeProvider.System);
}
