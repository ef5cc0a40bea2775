using Microsoft.Extensions.Logging;
using Praetor.Core.Mesh.Proxies;
using Praetor.Core.Mesh.Supply;

namespace Praetor.Api.ProxyConfig;

/// <summary>Log events of proxies and their setups. Event ids 9300 to 9399.</summary>
internal static partial class FeedLog
{
    /// <summary>The problem of a proxy that has outlived its registration.</summary>
    public static ProxyProblem Forgotten { get; } =
        new("it is no longer registered, and would learn of no deny: its listeners with intentions are closed", ProblemKind.Plan);

    /// <summary>The problem of an Envoy that has no plan when a deny comes.</summary>
    public static ProxyProblem Unplanned { get; } =
        new("the catalog lacks it, and its intentions have changed: its listeners with intentions are closed", ProblemKind.Plan);

    /// <summary>The problem of a proxy whose token is refused.</summary>
    public static ProxyProblem Refused(RefusalReport refusal) =>
        new($"its token gets no plan: {refusal.Effect}", ProblemKind.Plan) { IsOfToken = true };

    [LoggerMessage(9300, LogLevel.Information, "Proxy loaded config and ready to serve: proxy={Proxy}")]
    public static partial void Ready(ILogger log, string proxy);

    [LoggerMessage(9301, LogLevel.Warning, "a part of the proxy's setup is missing or not current: proxy={Proxy} problem={Problem}")]
    public static partial void Problem(ILogger log, string proxy, string problem);

    [LoggerMessage(9302, LogLevel.Warning, "a proxy's setup cannot be kept across restarts: file={File} error={Error}")]
    public static partial void NotKept(ILogger log, string file, string error);

    [LoggerMessage(9303, LogLevel.Warning, "the proxy's registration could not be changed: proxy={Proxy} error={Error}")]
    public static partial void NotRegistered(ILogger log, string proxy, string error);

    [LoggerMessage(9304, LogLevel.Information, "the agent runs this proxy itself, so it is healthy without an Envoy; "
        + "connect.proxy = \"external\", or the service meta proxy = \"external\", prevents that: proxy={Proxy}")]
    public static partial void RunsHere(ILogger log, string proxy);

    [LoggerMessage(9305, LogLevel.Warning, "an Envoy has gone, and the agent runs its proxy in its place; "
        + "connect.proxy = \"external\", or the service meta proxy = \"external\", prevents that: proxy={Proxy}")]
    public static partial void ReplacesEnvoy(ILogger log, string proxy);

    [LoggerMessage(9306, LogLevel.Warning, "the key of proxies' marks cannot be kept, so after a restart no deny reaches a proxy "
        + "whose token has ended: file={File} error={Error}")]
    public static partial void KeyNotKept(ILogger log, string file, string error);

    [LoggerMessage(9307, LogLevel.Warning, "the holders of tokens cannot be kept, so after a restart a rotation may miss a proxy "
        + "that has not connected again: file={File} error={Error}")]
    public static partial void HoldersNotKept(ILogger log, string file, string error);
}
