using Grpc.Core;
using Praetor.Api.Grpc.Protos;
using Praetor.Core.Acl;
using Praetor.Runtime.Cluster;

namespace Praetor.Api.Grpc.Dataplane;

/// <summary>Streams the list of servers that clients may connect to (dataplane 1.1). Thread-safe.</summary>
internal sealed class ServerList(WatchStreams streams, ReadyServers ready) : ServerDiscoveryService.ServerDiscoveryServiceBase
{
    public override async Task WatchServers(
        WatchServersRequest request, IServerStreamWriter<WatchServersResponse> responseStream, ServerCallContext context)
    {
        Caller caller = await streams.AdmitAsync(context).ConfigureAwait(false);
        using IDisposable following = ready.Follow();
        await streams.SendAsync(context, caller, responseStream, () => ListOf(ready.Current, request.Wan), null, () => ready.NextChange)
            .ConfigureAwait(false);
    }

    private static WatchServersResponse? ListOf(IReadOnlyList<ReadyServer>? servers, bool isWan)
    {
        if (servers is null)
            return null;
        var list = new WatchServersResponse();
        foreach (ReadyServer server in servers)
        {
            string address = isWan ? server.WanAddress : server.Address;
            list.Servers.Add(new ListedServer { Id = server.Id, Address = address, Version = server.Version });
        }

        return list;
    }
}
