using System.Net;
using System.Text;
using Microsoft.Extensions.Logging;
using Praetor.Api.Http.Forwarding;
using Praetor.Core.Acl;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Runtime;
using Praetor.Runtime.Admission;
using Praetor.Runtime.Routing;
using Praetor.Runtime.Watches;
using Praetor.Transport.Http1;

namespace Praetor.Api.Http.Pipeline;

/// <summary>Takes requests to their handlers, in the order of processing that clients see (http-core 1.2). Thread-safe.</summary>
/// <param name="services">What the handlers use.</param>
/// <param name="routes">The routes.</param>
/// <param name="listener">Restrictions of hosts, writes and endpoints, if they are not those of the HTTP listeners.</param>
internal sealed class ApiApplication(ApiServices services, RouteTable routes, HttpOptions? listener = null)
{
    private const string UiDisabledText =
        "Consul Agent: UI disabled. To enable, set ui_config.enabled=true in the agent configuration and restart.";
    private const string RestrictedText = "Access is restricted";
    private const string NotAnEndpointText = "Invalid URL path: not a recognized HTTP API endpoint\n";
    private const string NotTheApiText = "Invalid URL path: if attempting to use the HTTP API, ensure the path starts with '/v1/'\n";

    /// <summary>A stored value is never loaded as a script of this origin (ui 1.6).</summary>
    private static readonly Header s_noSniffing = new("X-Content-Type-Options", "nosniff");
    private static readonly PreparedHeaders s_least = new(s_noSniffing);
    private static readonly Header s_translated = new(HeaderNames.TranslateAddresses, "true");

    private readonly HttpOptions _options = listener ?? services.Options;
    private readonly PreparedHeaders _configured = new([s_noSniffing, .. ConfiguredOf(services.Options)]);
    private readonly PreparedHeaders _conventions =
        new([s_noSniffing, .. ConfiguredOf(services.Options), .. ConventionsOf(services.Options)]);
    private readonly PreparedHeaders _translatedConventions =
        new([s_noSniffing, .. ConfiguredOf(services.Options), s_translated, .. ConventionsOf(services.Options)]);

    public ApiServices Services => services;

    private PreparedHeaders Conventions => services.Options.TranslateWanAddresses ? _translatedConventions : _conventions;

    /// <summary>Answers a request that has begun.</summary>
    /// <exception cref="BadMessageException">Its body is malformed.</exception>
    /// <exception cref="Exception">The answer has started, and cannot be completed.</exception>
    public Task ServeAsync(ApiRequest request) => services.Tracer is { } tracer && RequestTraces.Begin(tracer, request) is { } span
        ? RequestTraces.RunAsync(request, span, ServeUntracedAsync)
        : ServeUntracedAsync(request);

    private Task ServeUntracedAsync(ApiRequest request) => services.Audit is { } audit ? AuditAsync(request, audit) : AnswerAsync(request);

    private async Task AuditAsync(ApiRequest request, AuditLog audit)
    {
        try
        {
            await AnswerAsync(request).ConfigureAwait(false);
        }
        finally
        {
            audit.Write(request);
        }
    }

    private Task AnswerAsync(ApiRequest context)
    {
        try
        {
            ValueTask answered = DispatchAsync(context);
            return answered.IsCompletedSuccessfully ? Task.CompletedTask : FinishAsync(context, answered.AsTask());
        }
        catch (Exception fault)
        {
            return FinishAsync(context, Task.FromException(fault));
        }
    }

    /// <summary>Separate from <see cref="AnswerFailedAsync"/>, so that a waiting request holds a small state machine.</summary>
    private async Task FinishAsync(ApiRequest request, Task answered)
    {
        await answered.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!answered.IsCompletedSuccessfully)
            await AnswerFailedAsync(request, answered).ConfigureAwait(false);
    }

    private async Task AnswerFailedAsync(ApiRequest request, Task answered)
    {
        try
        {
            await answered.ConfigureAwait(false);
        }
        catch (NoRoomException) when (request.Streaming == Streaming.Possible)
        {
            request.Streaming = Streaming.Wanted;
            await FinishAsync(request, request.RepeatAsync(roomBytes: null, DispatchAsync).AsTask()).ConfigureAwait(false);
        }
        catch (NoRoomException full)
        {
            await FinishAsync(request, request.RepeatAsync(full.Bytes, DispatchAsync).AsTask()).ConfigureAwait(false);
        }
        catch (RightsChangedException) when (!request.HasResponseStarted)
        {
            await FinishAsync(request, request.RepeatAsync(roomBytes: null, DispatchAsync).AsTask()).ConfigureAwait(false);
        }
        catch (NoLeaderException) when (request.Method == "GET" && !request.HasResponseStarted && services.StandIns?.Takes(request) == true)
        {
            await FinishAsync(request, request.RepeatAsync(roomBytes: null, DispatchAsync).AsTask()).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (request.HasResponseStarted || request.ClientGone.IsCancellationRequested)
        {
            // A client that has disconnected gets no answer. Any other must not take a part of one for the whole.
            if (!request.ClientGone.IsCancellationRequested)
                request.Abort();
        }
        catch (Exception fault) when (!request.HasResponseStarted && fault is not (StreamNeededException or BadMessageException))
        {
            await AnswerFaultAsync(request, fault).ConfigureAwait(false);
        }
        catch (Exception fault) when (request.HasResponseStarted && !request.IsForwarded)
        {
            request.LogError(500, fault.Message, fault);
            throw;
        }
    }

    private static ValueTask AnswerFaultAsync(ApiRequest request, Exception fault)
    {
        if (fault is PermissionDeniedException denied)
            return request.Services.Budgets.Denials.AnswerAsync(request, denied);
        if (fault is ObjectDisposedException or OperationCanceledException && request.Services.Stopping.IsCancellationRequested)
            return request.RespondErrorAsync(500, "agent is shutting down", fault);
        if (fault is OutOfMemoryException && request.Method == "GET")
            return request.RespondErrorAsync(429, "the agent is low on memory for this read, try again later", fault);
        if (fault is OutOfMemoryException)
            return request.RespondErrorAsync(500, "the agent is low on memory, and the outcome of this request is unknown", fault);
        if (fault is RequestsFullException)
            request.SetHeader(HeaderNames.RetryAfter, "1");
        int status = fault switch
        {
            OverloadedException or TooManyWaitersException or CallRateException => 429,
            CommandTooLongException or RequestTooLargeException => 413,
            _ => 500,
        };
        return request.RespondErrorAsync(status, fault.Message, fault);
    }

    private ValueTask DispatchAsync(ApiRequest request)
    {
        services.Asked?.Invoke();
        request.Claims.TakeHead();
        if (services.PassAll is { } pass)
            return MayWrite(request) ? pass(request) : request.RespondErrorAsync(403, RestrictedText);
        request.Answer.Set(s_least);
        // Web pages cannot send requests to a Unix socket, so it needs no check.
        if (_options.AllowedHosts.Count > 0 && request.RemoteAddress is not null
            && !HostRules.IsAllowed(_options.AllowedHosts, request.Host, request.Header("Origin")))
            return request.RespondErrorAsync(403, "Host or Origin is not one of http_config.allowed_hosts");
        ReadOnlySpan<char> path = request.EncodedPath;
        PathRules.Verdict verdict = PathRules.Judge(path);
        if (verdict == PathRules.Verdict.Malformed || (verdict == PathRules.Verdict.Unprintable && !_options.AllowUnprintablePath))
            return request.RespondStatusAsync(400);
        // CONNECT names a host and a port, which is no route.
        if (path is not ['/', ..] && request.Method == "CONNECT")
            return request.RespondTextAsync(404, NotTheApiText);
        if (PathRules.NeedsCleaning(path))
            return path is "*" ? request.RespondEmptyAsync() : RedirectAsync(request, PathRules.Clean(path));
        RouteMatch match = routes.Find(path);
        if (match.RedirectToSlash)
            return RedirectAsync(request, string.Concat(path, "/"));
        if (match.Routes is not { } routesOfPath || !request.TryDecodeTail(match.TailStart))
            return IndexAsync(request);
        return services.Log.IsEnabled(LogLevel.Debug) ? EnterAndLogAsync(request, routesOfPath) : EnterAsync(request, routesOfPath);
    }

    private async ValueTask EnterAndLogAsync(ApiRequest request, PathRoutes path)
    {
        long begun = services.Time.GetTimestamp();
        try
        {
            await EnterAsync(request, path).ConfigureAwait(false);
        }
        finally
        {
            request.LogFinished(services.Time.GetElapsedTime(begun));
        }
    }

    /// <summary>Steps 4 to 10 of the order of processing (http-core 1.2).</summary>
    private ValueTask EnterAsync(ApiRequest request, PathRoutes path)
    {
        request.Answer.Set(Conventions);
        if (!request.TryParseQuery())
        {
            HttpLog.BadQuery(services.Log, request.Method, request.LoggedPath);
            return request.RespondStatusAsync(500);
        }
        // Before the blocked paths, because the key may change. The agent that a client has asked decides.
        if (_options.ValidatesKeys is { } isEnforced && path.All[0].Rules.KeyCheck is { } check && !request.IsForwarded
            && check(request, isEnforced) is { } problem)
            return request.RespondErrorAsync(500, problem);
        if (_options.BlockEndpoints.Count > 0 && IsBlocked(request.Path))
            return request.RespondErrorAsync(403, "Endpoint is blocked by agent configuration");
        string method = request.Method;
        if (path.Find(method) is not { } route)
        {
            request.SetHeader("Allow", path.Allow);
            return method == "OPTIONS"
                ? request.RespondEmptyAsync()
                : request.RespondErrorAsync(405, $"method {method} not allowed");
        }
        request.Trace?.SetRoute(route);
        if (!MayWrite(request))
            return request.RespondErrorAsync(403, RestrictedText);
        if (IsCrossSiteWrite(request))
            return request.RespondErrorAsync(403, "Cross-site request refused");
        if (method == "GET" && request.ContentLength > 0)
            HttpLog.BodyIgnored(services.Log, request.LoggedPath);
        request.BeginMeasuring(route);
        // The state also has the tokens.
        if (services.IsLoading && (route.Rules.IsLimited || (services.Callers is not null && !route.Rules.IsPublic)))
            return RunWhenLoadedAsync(request, route);
        return EventLoop.Current is null || route.Rules.IsQuick?.Invoke(request) == true
            ? route.AnswerAsync(request)
            : RunOnPoolAsync(request, route);
    }

    private async ValueTask RunWhenLoadedAsync(ApiRequest request, Route route)
    {
        await services.Runtime.WaitUntilLoadedAsync(request.Aborted).ConfigureAwait(false);
        await RunOnPoolAsync(request, route).ConfigureAwait(false);
    }

    private static async ValueTask RunOnPoolAsync(ApiRequest request, Route route)
    {
        await Task.Yield();
        await route.AnswerAsync(request).ConfigureAwait(false);
    }

    private static IEnumerable<Header> ConfiguredOf(HttpOptions options)
    {
        foreach ((string name, string value) in options.ResponseHeaders)
            yield return new Header(name, value);
    }

    private static IEnumerable<Header> ConventionsOf(HttpOptions options)
    {
        yield return new Header(HeaderNames.DefaultAclPolicy, options.DefaultAclPolicy);
        yield return new Header("Vary", "Accept-Encoding");
    }

    private bool IsBlocked(string path)
    {
        foreach (string prefix in _options.BlockEndpoints)
        {
            if (path.StartsWith(prefix, StringComparison.Ordinal))
                return true;
        }
        return false;
    }

    /// <summary>
    /// True for a write that a page of another site makes in the name of the person who has it open (ui 1.8). Such a page knows no token, and only browsers send the header.
    /// </summary>
    private static bool IsCrossSiteWrite(ApiRequest request) =>
        request.Method is not ("GET" or "HEAD" or "OPTIONS") && request.Header("Sec-Fetch-Site") is ("cross-site" or "same-site") && request.Header(HeaderNames.Token).Length == 0
        && request.Answer.First("Access-Control-Allow-Origin") is null;

    private bool MayWrite(ApiRequest request) =>
        request.Method is "GET" or "HEAD" or "OPTIONS" || _options.AllowWriteFrom.Count == 0 || IsFromWriter(request);

    private bool IsFromWriter(ApiRequest request)
    {
        if (request.RemoteAddress is not { } address)
            return false;
        if (address.IsIPv4MappedToIPv6)
            address = address.MapToIPv4();
        foreach (IPNetwork network in _options.AllowWriteFrom)
        {
            if (network.Contains(address))
                return true;
        }
        return false;
    }

    /// <summary>Answers the root path and paths without a route (http-core 1.7).</summary>
    private ValueTask IndexAsync(ApiRequest request)
    {
        string path = request.Path;
        if (MissingFeatures.Find(path, request.Options) is { } missing)
        {
            request.Answer.Set(Conventions);
            return request.RefuseAsync(missing);
        }

        request.Answer.Set(_configured);
        if (path != "/")
            return request.RespondTextAsync(404, path.Contains("/v1/", StringComparison.Ordinal) ? NotAnEndpointText : NotTheApiText);
        return _options.UiEnabled ? RedirectAsync(request, _options.UiPath, withQuery: false)
            : request.RespondTextAsync(200, UiDisabledText);
    }

    /// <summary>Answers 301, for GET with the HTML body of Go's server.</summary>
    private static ValueTask RedirectAsync(ApiRequest request, string path, bool withQuery = true)
    {
        string location = withQuery ? string.Concat(path, request.TargetChars[request.PathLength..]) : path;
        request.SetHeader("Location", location);
        if (request.Method is not ("GET" or "HEAD"))
            return request.RespondStatusAsync(301);
        string body = $"<a href=\"{EscapeHtml(location)}\">Moved Permanently</a>.\n\n";
        return request.SendAsync(301, ContentTypes.Html, Encoding.UTF8.GetBytes(body));
    }

    private static string EscapeHtml(string text) => text
        .Replace("&", "&amp;", StringComparison.Ordinal).Replace("<", "&lt;", StringComparison.Ordinal)
        .Replace(">", "&gt;", StringComparison.Ordinal).Replace("\"", "&#34;", StringComparison.Ordinal)
        .Replace("'", "&#39;", StringComparison.Ordinal);
}
