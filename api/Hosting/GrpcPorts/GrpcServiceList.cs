using Praetor.Api.Grpc.Dataplane;
using Praetor.Api.Grpc.Protos;
using Praetor.Api.Grpc.Serving;
using Praetor.Runtime.Cluster;
using Praetor.Runtime.Server;

namespace Praetor.Api.Hosting.GrpcPorts;

/// <summary>The services on the gRPC ports (dataplane 1).</summary>
internal static class GrpcServiceList
{
    /// <summary>Adds xDS and DNS, and on a server also the services that need the state.</summary>
    public static void Add(GrpcServer server, GrpcParts parts)
    {
        server.Add(XdsServing.Start(parts).Bind);
        if (parts.Agent.Dns is { } dns)
            server.Add(binder => DNSService.BindService(binder, new DnsQueries(dns, parts.Caller)));
        if (!parts.Context.Config.Server)
            return;

        ServerRuntime runtime = parts.Http.Runtime;
        var api = new ApiCalls(parts.Http, parts.Routes);
        var streams = new WatchStreams(api, parts.Caller, runtime.Watches);
        var ready = new ReadyServers(runtime, parts.Http.Autopilot, parts.Context.Time);
        parts.Context.Duties.Loop("ready servers", ready.RunAsync);
        server.Add(binder => ServerDiscoveryService.BindService(binder, new ServerList(streams, ready)));
        server.Add(binder => DataplaneService.BindService(binder, new BootstrapParams(api, parts.Caller)));
        server.Add(binder => ACLService.BindService(binder, new Logins(api, runtime)));
        server.Add(binder => ConnectCAService.BindService(binder, new Certificates(api, streams, runtime)));
    }
}
