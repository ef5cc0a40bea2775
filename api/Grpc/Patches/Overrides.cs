using System.Text.Json.Nodes;
using Praetor.Api.Grpc.Xds;
using Praetor.Api.Grpc.Xds.Accepted;
using Praetor.Core.Codec;
using Praetor.Core.Mesh.Plans.Envoy;
using Praetor.Core.Mesh.Proxies;
using Praetor.Core.Mesh.Xds;
using Praetor.Core.State.Catalog;

namespace Praetor.Api.Grpc.Patches;

/// <summary>Applies the escape hatches (dataplane 8). Use once.</summary>
internal sealed class Overrides
{
    private readonly EnvoyResources _resources;
    private readonly Roles _roles;

    // By generated names. All are put in place at the end, so that one new name cannot be mistaken for another's old one.
    private readonly Dictionary<string, (JsonObject Resource, string Source)> _listeners = new(StringComparer.Ordinal);
    private readonly Dictionary<string, (JsonObject Resource, string Source)> _clusters = new(StringComparer.Ordinal);

    private Overrides(EnvoyResources resources, PlanEnvoy envoy)
    {
        _resources = resources;
        _roles = new Roles(envoy);
    }

    public static Roles Apply(EnvoyResources resources, PlanEnvoy envoy, PatchedProxy proxy)
    {
        var overrides = new Overrides(resources, envoy);
        OverrideConfig config = new(envoy.ConfigJson);
        overrides.Trace(config);
        if (proxy.Kind == ServiceKinds.ConnectProxy)
        {
            overrides.ReadInbound(config);
            foreach (PlanUpstream upstream in envoy.Upstreams)
                overrides.ReadUpstream(upstream);
            overrides.DropNamesakes(resources.Listeners, overrides._listeners, "listener");
            overrides.DropNamesakes(resources.Clusters, overrides._clusters, "cluster");
            Rename(overrides._listeners, XdsType.Listener, proxy.Naming);
            Rename(overrides._clusters, XdsType.Cluster, proxy.Naming);
            overrides.PutInPlace();
        }

        return overrides._roles;
    }

    /// <summary>
    /// Envoy 1.36 runs a cluster's first health check without its secrets, and the next a minute later. A cluster with endpoints by
    /// discovery asks for secrets only after these, so an empty one asks in its place. Any other gets its next check in the usual time.
    /// </summary>
    public static void AskForSecretsEarly(EnvoyResources resources, EnvoyRelease envoy)
    {
        int number = 0;
        foreach (JsonObject cluster in resources.Clusters.FindAll(static each => each.Items("healthChecks").Any()
            && Shapes.Objects(each["transportSocket"]).Any(static part => part["sdsConfig"] is not null)))
        {
            if (cluster.Text("type") == "EDS")
            {
                resources.Clusters.Add(Shapes.Message(("name", ++number == 1 ? "early-secrets" : $"early-secrets~{number}"),
                    ("type", "STATIC"), ("transportSocket", cluster["transportSocket"]!.DeepClone())));
            }
            else if (!envoy.Is140)
            {
                foreach (JsonObject check in cluster.Items("healthChecks").Where(static each => each["interval"] is not null))
                    check["noTrafficInterval"] ??= check["interval"]!.DeepClone();
            }
        }
    }

    private static void Rename(Dictionary<string, (JsonObject Resource, string Source)> overrides, XdsType type, OverrideNaming? naming)
    {
        // The local cluster replaces several.
        var seen = new HashSet<JsonObject>();
        foreach ((string generated, (JsonObject resource, _)) in overrides)
        {
            string own = resource.Text("name"), name = naming is not null && seen.Add(resource) ? naming(type, generated, own) : own;
            resource["name"] = name;
            // Envoy refuses to change this in a listener that it has.
            if (name != own && name == generated)
                resource.Remove("enableReusePort");
        }
    }

    /// <summary>Returns an override, completed. Null if it is not set, is broken, or Envoy would refuse it.</summary>
    private JsonObject? Read(OverrideConfig config, OverrideKey key, string source)
    {
        JsonObject? message = Try(source, () => config.Read(key));
        if (message is null || OverrideCompletion.Complete(key.Type, message) is not { } fault)
            return message;
        _resources.Problems.Add($"{source} is left out: {fault}");
        return null;
    }

    private void Trace(OverrideConfig config)
    {
        try
        {
            if (config.Read(OverrideKey.Tracing) is not { } tracing)
                return;
            if (OverrideCompletion.Complete(OverrideKey.Tracing.Type, tracing) is { } fault)
                throw new FormatException(fault);
            IEnumerable<JsonObject> traced = _roles.Listeners(_resources, isInbound: false)
                .Where(static listener => !listener.Text("name").Contains("?peer=", StringComparison.Ordinal))
                .Concat(_roles.Listeners(_resources, isInbound: true));
            foreach (JsonObject manager in traced.SelectMany(Shapes.Managers))
                manager["tracing"] = tracing.Copy();
        }
        catch (FormatException error)
        {
            _resources.Problems.Add(OverrideKey.Tracing.ErrorPrefix + error.Message);
        }
    }

    private void ReadInbound(OverrideConfig config)
    {
        string source = OverrideKey.PublicListener.Name;
        if (Read(config, OverrideKey.PublicListener, source) is { } listener && _resources.Listeners.Find(_roles.IsPublic) is { } generated)
        {
            listener["address"] ??= generated["address"]!.DeepClone();
            if (_resources.Clusters.Exists(static each => each.Text("name") == MeshPorts.LocalPrefix))
                Reject(source, "it cannot lead to the named ports of the service");
            else if (Try(source, () => PublicListenerGuard.Protect(listener, generated, Warn)) is { } guarded)
                _listeners[generated.Text("name")] = (guarded, source);
        }

        source = OverrideKey.LocalCluster.Name;
        if (Read(config, OverrideKey.LocalCluster, source) is not { } cluster)
            return;
        foreach (string name in _resources.Clusters.Select(static each => each.Text("name")))
        {
            if (name == MeshPorts.LocalApp || name.StartsWith(MeshPorts.ExposedPrefix, StringComparison.Ordinal))
                _clusters[name] = (cluster, source);
        }

        void Warn(string problem) => _resources.Problems.Add($"{OverrideKey.PublicListener.Name}: {problem}");
    }

    private void ReadUpstream(PlanUpstream upstream)
    {
        string place = $"upstream {GoQuote.Quote(upstream.Listener)}";
        OverrideConfig config = new(upstream.ConfigJson);
        Take(OverrideKey.Listener, _resources.Listeners, upstream.Listener, "trafficDirection", _listeners);
        Take(OverrideKey.Cluster, _resources.Clusters, upstream.Cluster, "transportSocket", _clusters);

        void Take(OverrideKey key, List<JsonObject> all, string name, string kept, Dictionary<string, (JsonObject, string)> into)
        {
            if (!config.Has(key))
                return;
            string source = $"{key.Name} of {place}";
            if (upstream.Cluster.Length == 0)
            {
                _resources.Problems.Add($"{source} is ignored: the service has a router, splitter or resolver");
                return;
            }

            if (Read(config, key, source) is not { } resource)
                return;
            // A cluster whose TLS cannot be set up has no socket. Its override would send the calls in plain text.
            if (all.Find(each => each.Text("name") == name) is not { } generated || generated[kept] is not { } member)
            {
                _resources.Problems.Add($"{source} is ignored: there is nothing to replace yet");
                return;
            }

            resource[kept] = member.DeepClone();
            string needed = resource.Text("type") == "EDS" ? "edsClusterConfig" : "address";
            if (generated[needed] is { } usual && resource["internalListener"] is null)
                resource[needed] ??= usual.DeepClone();
            if (!into.TryAdd(name, (resource, source)) && !JsonNode.DeepEquals(into[name].Item1, resource))
                _resources.Problems.Add($"{source} is ignored: {into[name].Item2} replaces the same cluster");
        }
    }

    private void PutInPlace()
    {
        Replace(_resources.Listeners, _listeners);
        Replace(_resources.Clusters, _clusters);
        foreach ((string generated, (JsonObject listener, _)) in _listeners)
            _roles.GeneratedListeners[listener.Text("name")] = generated;
        foreach ((string generated, (JsonObject cluster, _)) in _clusters)
            _roles.PresentClusters[generated] = cluster.Text("name");
        if (_clusters.Count == 0)
            return;

        // What named a replaced cluster would otherwise lead nowhere.
        foreach (JsonObject assignment in _resources.Endpoints)
            assignment["clusterName"] = _roles.PresentName(assignment.Text("clusterName"));
        foreach (JsonValue reference in _resources.Listeners.Concat(_resources.Routes).SelectMany(Shapes.ClusterReferences))
            reference.Parent![reference.GetPropertyName()] = _roles.PresentName((string)reference!);
    }

    /// <summary>Drops the overrides whose name another resource has. Of two that share one, the earlier stays.</summary>
    private void DropNamesakes(List<JsonObject> all, Dictionary<string, (JsonObject Resource, string Source)> overrides, string what)
    {
        while (overrides.Count > 0)
        {
            ILookup<string, JsonObject> named = Replaced(all, overrides).ToLookup(static each => each.Text("name"));
            (JsonObject? resource, string source) = overrides.Values.LastOrDefault(each => named[each.Resource.Text("name")].Count() > 1);
            if (resource is null)
                return;
            foreach (string generated in overrides.Keys.Where(name => overrides[name].Resource == resource).ToArray())
                overrides.Remove(generated);
            Reject(source, $"another {what} has the name {GoQuote.Quote(resource.Text("name"))}");
        }
    }

    /// <summary>Returns the resources with their overrides in place. The local cluster replaces several, and is there once.</summary>
    private static JsonObject[] Replaced(List<JsonObject> all, Dictionary<string, (JsonObject Resource, string Source)> overrides) =>
        [.. all.Select(each => overrides.TryGetValue(each.Text("name"), out var found) ? found.Resource : each).Distinct()];

    private static void Replace(List<JsonObject> all, Dictionary<string, (JsonObject Resource, string Source)> overrides)
    {
        JsonObject[] replaced = Replaced(all, overrides);
        all.Clear();
        all.AddRange(replaced);
    }

    /// <summary>Returns what is read; null after a fault.</summary>
    private T? Try<T>(string source, Func<T?> read)
        where T : class
    {
        try
        {
            return read();
        }
        catch (FormatException error)
        {
            Reject(source, error.Message);
            return null;
        }
    }

    /// <summary>Notes a broken override. The public listener is closed, because the user's own filters in it may refuse calls.</summary>
    private void Reject(string source, string cause)
    {
        _resources.Faults.Add($"invalid {source}: {cause}");
        if (source == OverrideKey.PublicListener.Name)
            _resources.Close(_roles.Listeners(_resources, isInbound: true));
    }
}
