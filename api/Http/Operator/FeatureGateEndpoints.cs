using Praetor.Api.Http.Pipeline;
using Praetor.Api.Http.Reads;
using Praetor.Core.Codec;
using Praetor.Core.Json;
using Praetor.Core.State;

namespace Praetor.Api.Http.Operator;

/// <summary>
/// Consul's switches for experiments (http-core 10). Praetor has neither experiment, so they are always off and nothing is stored.
/// Stateless.
/// </summary>
internal static class FeatureGateEndpoints
{
    /// <summary>The gates never change.</summary>
    private const long Index = 1;

    private static readonly SortedList<string, string> s_descriptions = new(StringComparer.Ordinal)
    {
        ["api-gateway-upstream-routing"] = "Routes of API gateways also follow the routers of their services",
        ["localized-dns"] = "Sidecars answer DNS questions",
    };

    public static void Map(RouteTable routes, RouteRules read, RouteRules write)
    {
        // GET /v1/operator/features: Lists Consul's feature gates, which are all off in Praetor.
        routes.Map("GET", "/v1/operator/features", static request => new GatesQuery(null).AnswerAsync(request), read);
        // GET /v1/operator/feature/: Reads a feature gate.
        routes.Map("GET", "/v1/operator/feature/", GetAsync, read);
        // PUT /v1/operator/feature/: Accepts turning a feature gate off, and refuses turning it on.
        routes.Map("PUT", "/v1/operator/feature/", SetAsync, write);
    }

    private static ValueTask GetAsync(ApiRequest request) =>
        RefusalOf(request.Tail) is { } refusal ? request.RefuseAsync(refusal) : new GatesQuery(request.Tail).AnswerAsync(request);

    private static async ValueTask SetAsync(ApiRequest request)
    {
        string name = request.Tail;
        if (RefusalOf(name) is { } refusal || !WriteCondition.TryRead(request.Query, out long? expected, out refusal))
        {
            await request.RefuseAsync(refusal).ConfigureAwait(false);
            return;
        }

        (bool isRead, bool isEnabled) = await JsonBody.ReadAsync(request, "Request decode failed", ReadEnabled).ConfigureAwait(false);
        if (!isRead)
            return;
        if (isEnabled)
        {
            string text = $"feature gate {GoQuote.Quote(name)} cannot be enabled: Praetor does not have this feature";
            await request.RespondErrorAsync(500, text).ConfigureAwait(false);
            return;
        }

        await request.RespondObjectAsync(json =>
        {
            json.Member("Applied"u8, expected is null or 0 or Index);
            json.Name("Feature"u8);
            Write(json, name);
        }).ConfigureAwait(false);
    }

    private static Refusal? RefusalOf(string name) => name.Length == 0 ? new Refusal(400, "feature gate name is required")
        : s_descriptions.ContainsKey(name) ? null
        : new Refusal(500, $"unknown feature gate {GoQuote.Quote(name)}");

    private static bool ReadEnabled(ref GoJsonReader json)
    {
        bool isEnabled = false;
        for (bool isObject = json.BeginObject(); isObject && json.NextField(out string name);)
        {
            if (name == "enabled")
                isEnabled = json.ReadBool();
            else
                json.UnknownField();
        }

        return isEnabled;
    }

    private static void Write(GoJsonWriter json, string name)
    {
        json.BeginObject();
        json.Member("Name"u8, name);
        json.Member("Stage"u8, "experimental");
        json.Member("MinVersion"u8, "2.1.0");
        json.Member("Description"u8, s_descriptions[name]);
        json.Member("DesiredEnabled"u8, false);
        json.Member("EffectiveEnabled"u8, false);
        json.Member("Eligible"u8, false);
        json.Member("Source"u8, "default");
        json.Member("Reason"u8, "not-supported");
        json.Member("PolicyIndex"u8, Index);
        json.Member("StatusIndex"u8, Index);
        json.EndObject();
    }

    /// <summary>A client that waits for a change waits until its time is over.</summary>
    private sealed class GatesQuery(string? name) : BlockingQuery
    {
        public override WatchTopic Topic => WatchTopic.Named(WatchKind.ConfigEntryKind, "feature-gates");

        public override long IndexOf(StateRoot root) => Index;

        public override ReadOutcome Render(StateRoot root, GoJsonWriter json)
        {
            if (name is not null)
            {
                Write(json, name);
                return ReadOutcome.Found;
            }

            json.List(s_descriptions.Keys, Write);
            return ReadOutcome.Found;
        }
    }
}
