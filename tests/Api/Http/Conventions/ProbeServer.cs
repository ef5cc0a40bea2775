using Praetor.Api.Http;
using Praetor.Api.Http.Pipeline;
using Praetor.Runtime;
using Praetor.Runtime.Watches;
using Praetor.Tests.Support;

namespace Praetor.Tests.Http.Conventions;

/// <summary>A server with a few routes that show what the conventions make of a request; shared by the tests of a class.</summary>
public sealed class ProbeServer : IAsyncLifetime
{
    private static readonly RouteRules s_options = new() { Scopes = ScopeRefusals.NamespaceAndPartition, HasReadParameters = true };

    /// <summary>The server.</summary>
    public TestServer Server { get; private set; } = null!;

    /// <summary>Maps the probe routes.</summary>
    public static void Map(RouteTable routes, ApiServices services)
    {
        routes.Map("GET,PUT", "/v1/probe", static request => request.RespondJsonAsync(json => json.String("exact")), RouteRules.None);
        routes.Map("GET,POST,PUT,DELETE", "/v1/probe/", static request => request.RespondJsonAsync(json => json.String(request.Tail)), RouteRules.None);
        routes.Map("GET", "/v1/probe/deep/", static request => request.RespondJsonAsync(json => json.String("deep " + request.Tail)), RouteRules.None);
        routes.Map("GET,PUT,DELETE", "/v1/empty", static request => request.RespondEmptyAsync(), RouteRules.None);
        routes.Map("PUT", "/v1/snapshot", static request => request.RespondEmptyAsync(), RouteRules.None);
        routes.Map("PUT", "/v1/event/fire/", static request => request.RespondEmptyAsync(), RouteRules.None);
        routes.Map("", "/v1/own/", static request => request.RespondJsonAsync(json => json.String("own " + request.Method)), RouteRules.None);
        routes.Map("GET", "/v1/late", LateAsync, RouteRules.None);
        routes.Map("GET", "/v1/fault", static _ => throw new InvalidOperationException("the handler fell over"), RouteRules.None);
        routes.Map("GET", "/v1/overload", static _ => throw new OverloadedException(), RouteRules.None);
        routes.Map("GET", "/v1/waiters", static _ => throw new TooManyWaitersException(), RouteRules.None);
        routes.Map("GET", "/v1/latefault", LateFaultAsync, RouteRules.None);
        routes.Map("GET", "/v1/object", static request => request.RespondJsonAsync(WriteObject), RouteRules.None);
        routes.Map("GET", "/v1/long", static request => request.RespondJsonAsync(json => json.String(new string('x', 4000))), RouteRules.None);
        routes.Map("GET", "/v1/huge", static request => request.RespondJsonAsync(json => json.String(new string('x', 3_000_000))), RouteRules.None);
        routes.Map("GET", "/v1/options", OptionsAsync, s_options);
        routes.Map("GET", "/v1/catalog/options", OptionsAsync, s_options);
        routes.Map("PUT", "/v1/echo", EchoAsync, RouteRules.None);
    }

    /// <inheritdoc/>
    public async ValueTask InitializeAsync() => Server = await TestServer.StartAsync(new TestServerOptions { Map = Map });

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => Server.DisposeAsync();

    private static void WriteObject(Praetor.Core.Json.GoJsonWriter json)
    {
        json.BeginObject();
        json.Member("A"u8, "<&>");
        json.Name("B"u8);
        json.StringListOrEmpty(["x"]);
        json.EndObject();
    }

    private static async ValueTask LateAsync(ApiRequest request)
    {
        await Task.Yield();
        await request.RespondTrueAsync();
    }

    private static async ValueTask LateFaultAsync(ApiRequest request)
    {
        await Task.Yield();
        throw new InvalidOperationException("the handler fell over late");
    }

    private static ValueTask OptionsAsync(ApiRequest request)
    {
        QueryOptions options = request.ReadOptions;
        return request.RespondJsonAsync(json => json.String(
            $"{options.Consistency} index={options.Index} wait={options.Wait.TotalSeconds} cached={options.Cached} maxStale={options.MaxStale.TotalSeconds}"));
    }

    private static async ValueTask EchoAsync(ApiRequest request)
    {
        byte[]? body = await request.Body.ReadAsync(100_000);
        if (body is null)
            await request.RespondErrorAsync(413, "too large");
        else
            await request.RespondJsonAsync(json => json.Utf8String(body));
    }
}
