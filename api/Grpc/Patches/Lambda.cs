using System.Text.Json.Nodes;
using Praetor.Api.Grpc.Xds;
using static Praetor.Api.Grpc.Patches.Shapes;

namespace Praetor.Api.Grpc.Patches;

/// <summary>Turns the calls to a service into invocations of a function of AWS Lambda.</summary>
internal sealed class Lambda : Extension
{
    public const string Name = "builtin/aws/lambda";

    private const string FilterType = "envoy.extensions.filters.http.aws_lambda.v3.Config";

    private readonly JsonObject _filter;
    private readonly string _region;

    public Lambda(Arguments arguments)
    {
        string arn = arguments.NeedText("ARN");
        // The region becomes a part of a host name.
        if (arn.Split(':') is not ["arn", _, "lambda", { Length: > 0 } region, _, _, { Length: > 0 }, ..]
            || !Array.TrueForAll(region.ToCharArray(), static letter => char.IsAsciiLetterOrDigit(letter) || letter == '-'))
        {
            throw arguments.Error("ARN", "must have the form arn:aws:lambda:<region>:<account>:function:<name>");
        }

        _region = region;
        string mode = arguments.Text("InvocationMode", "synchronous");
        if (mode is not ("synchronous" or "asynchronous"))
            arguments.Remark("InvocationMode", "is unknown, and counts as synchronous");
        _filter = Named("envoy.filters.http.aws_lambda", FilterType, Message(
            ("arn", arn),
            ("payloadPassthrough", arguments.Flag("PayloadPassthrough")),
            ("invocationMode", mode == "asynchronous" ? "ASYNCHRONOUS" : null)));
    }

    public override void Apply(EnvoyResources resources, Roles roles, string service)
    {
        List<string> clusters = roles.ExtendedClustersOf(service);
        foreach (JsonObject chain in resources.Listeners.SelectMany(Chains))
        {
            if (ManagerOf(chain) is { } manager)
                Invoke(manager, resources, clusters);
            else if (LeadsTo(chain.Items("filters").LastOrDefault(), clusters))
                throw new FormatException("the protocol of the service must be http, http2 or grpc");
        }

        resources.Endpoints.RemoveAll(assignment => clusters.Contains(assignment.Text("clusterName")));
        for (int i = 0; i < resources.Clusters.Count; i++)
        {
            if (clusters.Contains(resources.Clusters[i].Text("name")))
                resources.Clusters[i] = ClusterFor(resources.Clusters[i]);
        }
    }

    private void Invoke(JsonObject manager, EnvoyResources resources, List<string> clusters)
    {
        string discovered = (manager["rds"] as JsonObject).Text("routeConfigName");
        JsonNode? routes = manager["routeConfig"] ?? resources.Routes.Find(each => each.Text("name") == discovered);
        if (!LeadsTo(routes, clusters))
            return;
        // The filter takes every request for a cluster that is marked as Lambda's, whichever function that stands for.
        if (manager.Items("httpFilters").Any(static filter => ConfigOf(filter, FilterType) is not null))
            throw new FormatException("one listener cannot lead to two functions");
        FilterPlace.BeforeLast.InsertHttp(manager, _filter);

        // The signature covers the host, which must stay as the filter has seen it.
        manager["stripAnyHostPort"] = true;
        foreach (string rewrite in (string[])["autoHostRewrite", "hostRewriteLiteral"])
        {
            foreach (JsonObject action in Objects(routes).Where(part => part.ContainsKey(rewrite) && LeadsTo(part, clusters)))
                action.Remove(rewrite);
        }
    }

    private JsonObject ClusterFor(JsonObject generated)
    {
        string name = generated.Text("name");
        JsonObject tls = Message(("commonTlsContext", TlsSockets.OfClient(null)), ("sni", "*.amazonaws.com"));
        return Message(
            ("name", name),
            ("type", "LOGICAL_DNS"),
            ("connectTimeout", generated["connectTimeout"]?.DeepClone()),
            ("dnsLookupFamily", "V4_ONLY"),
            ("loadAssignment", OneEndpoint(name, $"lambda.{_region}.amazonaws.com", 443)),
            ("metadata", Message(("filterMetadata", Message(("com.amazonaws.lambda", Message(("egress_gateway", true))))))),
            ("transportSocket", Named("tls", "envoy.extensions.transport_sockets.tls.v3.UpstreamTlsContext", tls)));
    }
}
