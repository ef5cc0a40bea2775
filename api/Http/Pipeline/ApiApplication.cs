using System.Diagnostics;
using System.Net;
using System.Text;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Abstractions;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging;
using Praetor.Api.Http.Connections;
using Praetor.Api.Http.Forwarding;
using Praetor.Core.Acl;
using Praetor.Core.State;
using Praetor.Runtime;
using Praetor.Runtime.Routing;
using Praetor.Runtime.Watches;

namespace Praetor.Api.Http.Pipeline;

/// <summary>Takes requests from Kestrel to their handlers, in the order of processing that clients see (http-core 1.2). Thread-safe.</summary>
internal sealed class ApiApplication(ApiServices services, RouteTable routes) : IHttpApplication<ApiRequest>
{
    private const string UiDisabledText =
        "Consul Agent: UI disabled. To enable, set ui_config.enabled=true in the agent configuration and restart.";
    private const string NotAnEndpointText = "Invalid URL path: not a recognized HTTP API endpoint\n";
    private const string NotTheApiText = "Invalid URL path: if attempting to use the HTTP API, ensure the path starts with '/v1/'\n";

    private readonly HttpOptions _options = services.Options;

    public ApiRequest CreateContext(IFeatureCollection contextFeatures)
    {
        ApiRequest request;
        if (contextFeatures is IHostContextContainer<ApiRequest> container)
            request = container.HostContext ??= new ApiRequest(services, contextFeatures.Get<RunningRequests>());
        else
            request = new ApiRequest(services, null);
        request.Begin(contextFeatures);
        return request;
    }

    public void DisposeContext(ApiRequest context, Exception? exception) => context.End();

    public Task ProcessRequestAsync(ApiRequest context) =>
        services.Tracer is { } tracer && RequestTraces.Begin(tracer, context) is { } span ? RequestTraces.RunAsync(context, span, ServeAsync) : ServeAsync(context);

    private Task ServeAsync(ApiRequest context) => services.Audit is { } audit ? AuditAsync(context, audit) : AnswerAsync(context);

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
            return answered.IsCompletedSuccessfully ? Task.CompletedTask : FinishAsync(context, answered);
        }
        catch (Exception fault)
        {
            return FinishAsync(context, ValueTask.FromException(fault));
        }
    }

    private async Task FinishAsync(ApiRequest request, ValueTask answered)
    {
        try
        {
            await answered.ConfigureAwait(false);
        }
        catch (NoRoomException full)
        {
            await FinishAsync(request, request.RepeatAsync(full.Bytes, DispatchAsync)).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (request.HasResponseStarted || request.ClientGone.IsCancellationRequested)
        {
            // The client has disconnected, so there is no answer.
        }
        catch (Exception fault) when (!request.HasResponseStarted && fault is not StreamNeededException)
        {
            await AnswerFaultAsync(request, fault).ConfigureAwait(false);
        }
    }

    private static ValueTask AnswerFaultAsync(ApiRequest request, Exception fault)
    {
        if (fault is ConnectionResetException or BadHttpRequestException)
            return ValueTask.FromException(fault);
        if (fault is PermissionDeniedException denied)
            return request.Services.Budgets.Denials.AnswerAsync(request, denied);
        int status = fault switch
        {
            OverloadedException or TooManyWaitersException or CallRateException => StatusCodes.Status429TooManyRequests,
            CommandTooLongException => StatusCodes.Status413PayloadTooLarge,
            _ => StatusCodes.Status500InternalServerError,
        };
        return request.RespondErrorAsync(status, fault.Message, fault);
    }

    private ValueTask DispatchAsync(ApiRequest request)
    {
        // A stored value is never loaded as a script of this origin (ui 1.6).
        request.ResponseHeaders.XContentTypeOptions = "nosniff";
        // Web pages cannot send requests to a Unix socket, so it needs no check.
        if (_options.AllowedHosts.Count > 0 && request.RemoteAddress is not null && !HostRules.IsAllowed(_options.AllowedHosts, request.Header("Host"), request.Header("Origin")))
            return request.RespondErrorAsync(StatusCodes.Status403Forbidden, "Host or Origin is not one of http_config.allowed_hosts");
        ReadOnlySpan<char> path = request.EncodedPath;
        PathRules.Verdict verdict = PathRules.Judge(path);
        if (verdict == PathRules.Verdict.Malformed || (verdict == PathRules.Verdict.Unprintable && !_options.AllowUnprintablePath))
            return request.RespondStatusAsync(StatusCodes.Status400BadRequest);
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
        SetConventionHeaders(request);
        if (!request.TryParseQuery())
        {
            HttpLog.BadQuery(services.Log, request.Method, request.LoggedPath);
            return request.RespondStatusAsync(StatusCodes.Status500InternalServerError);
        }
        if (_options.BlockEndpoints.Count > 0 && IsBlocked(request.Path))
            return request.RespondErrorAsync(StatusCodes.Status403Forbidden, "Endpoint is blocked by agent configuration");
        string method = request.Method;
        if (path.Find(method) is not { } route)
        {
            request.ResponseHeaders.Allow = path.Allow;
            return method == HttpMethods.Options
                ? request.RespondEmptyAsync()
                : request.RespondErrorAsync(StatusCodes.Status405MethodNotAllowed, $"method {method} not allowed");
        }
        request.Trace?.SetRoute(route);
        if (_options.AllowWriteFrom.Count > 0 && !MayWrite(request))
            return request.RespondErrorAsync(StatusCodes.Status403Forbidden, "Access is restricted");
        if (IsCrossSiteWrite(request))
            return request.RespondErrorAsync(StatusCodes.Status403Forbidden, "Cross-site request refused");
        if (method == HttpMethods.Get && request.ContentLength > 0)
            HttpLog.BodyIgnored(services.Log, request.LoggedPath);
        return services.Meters is { WantsRequests: true } meters ? MeasureAsync(request, route, meters) : route.AnswerAsync(request);
    }

    private static ValueTask MeasureAsync(ApiRequest request, Route route, HttpMeters meters)
    {
        long begun = Stopwatch.GetTimestamp();
        ValueTask answered = route.AnswerAsync(request);
        if (!answered.IsCompletedSuccessfully)
            return AwaitAsync(answered, route, request, begun, meters);
        meters.Ended(route, request.Method, request.AnsweredStatus, begun);
        return answered;

        static async ValueTask AwaitAsync(ValueTask answered, Route route, ApiRequest request, long begun, HttpMeters meters)
        {
            try
            {
                await answered.ConfigureAwait(false);
            }
            finally
            {
                meters.Ended(route, request.Method, request.AnsweredStatus, begun);
            }
        }
    }

    private void SetConventionHeaders(ApiRequest request)
    {
        IHeaderDictionary headers = request.ResponseHeaders;
        SetConfiguredHeaders(request);
        if (_options.TranslateWanAddresses)
            headers[HeaderNames.TranslateAddresses] = "true";
        headers[HeaderNames.DefaultAclPolicy] = _options.DefaultAclPolicy;
        headers.Vary = "Accept-Encoding";
    }

    private void SetConfiguredHeaders(ApiRequest request)
    {
        if (_options.ResponseHeaders.Count == 0)
            return;
        foreach (KeyValuePair<string, string> header in _options.ResponseHeaders)
            request.ResponseHeaders[header.Key] = header.Value;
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
        && request.ResponseHeaders.AccessControlAllowOrigin.Count == 0;

    private bool MayWrite(ApiRequest request)
    {
        if (HttpMethods.IsGet(request.Method) || request.Method is "HEAD" or "OPTIONS")
            return true;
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
            SetConventionHeaders(request);
            return request.RefuseAsync(missing);
        }

        SetConfiguredHeaders(request);
        if (path != "/")
            return request.RespondTextAsync(StatusCodes.Status404NotFound, path.Contains("/v1/", StringComparison.Ordinal) ? NotAnEndpointText : NotTheApiText);
        return _options.UiEnabled ? RedirectAsync(request, _options.UiPath, withQuery: false) : request.RespondTextAsync(StatusCodes.Status200OK, UiDisabledText);
    }

    /// <summary>Answers 301, for GET with the HTML body of Go's server.</summary>
    private static ValueTask RedirectAsync(ApiRequest request, string path, bool withQuery = true)
    {
        string location = withQuery ? string.Concat(path, request.RawTarget.AsSpan(request.PathLength)) : path;
        request.ResponseHeaders.Location = location;
        if (request.Method is not ("GET" or "HEAD"))
            return request.RespondStatusAsync(StatusCodes.Status301MovedPermanently);
        string body = $"<a href=\"{EscapeHtml(location)}\">Moved Permanently</a>.\n\n";
        return request.SendAsync(StatusCodes.Status301MovedPermanently, ContentTypes.Html, Encoding.UTF8.GetBytes(body));
    }

    private static string EscapeHtml(string text) => text
        .Replace("&", "&amp;", StringComparison.Ordinal).Replace("<", "&lt;", StringComparison.Ordinal)
        .Replace(">", "&gt;", StringComparison.Ordinal).Replace("\"", "&#34;", StringComparison.Ordinal)
        .Replace("'", "&#39;", StringComparison.Ordinal);
}
