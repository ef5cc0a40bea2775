using System.Text;
using Microsoft.Extensions.Logging;
using Praetor.Api.Client;
using Praetor.Api.MeshTopics;
using Praetor.Api.ProxyConfig;
using Praetor.Api.Shapes;
using Praetor.Core.Background;
using Praetor.Core.Json;
using Praetor.Core.Mesh.Supply;
using Praetor.Core.State.Catalog;

namespace Praetor.Api.Cli.Commands.Connect.Proxy;

/// <summary>The registration that <c>connect proxy -register</c> keeps up while it runs, with a TTL check (mesh 7.1).</summary>
/// <param name="Service">The sidecar or gateway.</param>
/// <param name="DeregisterAfter">The agent removes it when its check has been critical for this duration; empty for never.</param>
internal sealed record OwnRegistration(ServiceRecord Service, string DeregisterAfter)
{
    private static readonly TimeSpan s_heartbeat = TimeSpan.FromSeconds(10);

    /// <summary>Writes the members of the check; null for no check. Only the default fits <see cref="KeepAsync"/>.</summary>
    public Action<GoJsonWriter>? Check { get; init; } = json =>
    {
        json.Member("CheckID"u8, Service.Id + MarkQuestion.HeartbeatSuffix);
        json.Member("Name"u8, "proxy heartbeat");
        json.Member("TTL"u8, "30s");
    };

    /// <summary>Returns null or the error.</summary>
    public async Task<string?> RegisterAsync(ConsulClient client, CancellationToken cancellation) =>
        (await client.PutAsync(new ApiQuery("/v1/agent/service/register"), CompactJson.BytesOf(Write), cancellation).ConfigureAwait(false)).Error;

    /// <summary>Passes the check while the proxy serves, registers again with an agent that has forgotten it, and deregisters at the end.</summary>
    public async Task KeepAsync(ConsulClient client, FedProxy proxy, TimeProvider time, ILogger log, CancellationToken stopping)
    {
        string id = Uri.EscapeDataString(Service.Id);
        await BeatAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        using var limit = time.Deadline(s_heartbeat);
        await DeregisterAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        async Task BeatAsync()
        {
            while (true)
            {
                bool serves = proxy is { IsServing: true, Standing.Refusal: not { Protection: Protection.Closed } };
                ApiAnswer answer = await client.PutAsync(new ApiQuery($"/v1/agent/check/{(serves ? "pass" : "fail")}/{id}-ttl"), null, stopping).ConfigureAwait(false);
                if (answer.IsNotFound)
                    Log(await RegisterAsync(client, stopping).ConfigureAwait(false));
                else if (answer.Status == 403 && proxy.Mark is { } mark)
                    answer = await BeatWithoutTokenAsync(new("", Service.Id, mark, null) { IsServing = serves }).ConfigureAwait(false);
                await time.Delay(serves && answer.Error is null ? s_heartbeat : s_heartbeat / 20, stopping).ConfigureAwait(false);
            }
        }

        Task<ApiAnswer> BeatWithoutTokenAsync(MarkQuestion beat) => client.PutAsync(new ApiQuery(beat.Target), beat.Body, stopping);

        async Task DeregisterAsync() => Log((await client.PutAsync(new ApiQuery($"/v1/agent/service/deregister/{id}"), null, limit.Token).ConfigureAwait(false)).Error);

        void Log(string? error)
        {
            if (error is not null)
                FeedLog.NotRegistered(log, Service.Id, error);
        }
    }

    private void Write(GoJsonWriter json)
    {
        json.BeginObject();
        json.Member("Kind"u8, Service.Kind);
        json.Member("ID"u8, Service.Id);
        json.Member("Name"u8, Service.Name);
        json.Member("Address"u8, Service.Address);
        json.Member("Port"u8, Service.Port);
        json.Name("TaggedAddresses"u8);
        CatalogJson.TaggedAddresses(json, Service.TaggedAddresses ?? new Dictionary<string, ServiceAddress>());
        json.Name("Meta"u8);
        var meta = new Dictionary<string, string>(Service.Meta ?? new Dictionary<string, string>())
        {
            [ProxySource.MetaKey] = ProxySource.External,
        };
        json.StringMap(meta);
        json.Name("Proxy"u8);
        json.BeginObject();
        json.MemberIfNotEmpty("DestinationServiceName"u8, Service.MeshDestination ?? "");
        json.Name("Config"u8);
        json.Raw(Encoding.UTF8.GetBytes(Service.Proxy?.ConfigJson ?? "null"));
        json.EndObject();
        if (Check is not null)
        {
            json.Name("Check"u8);
            json.BeginObject();
            Check(json);
            json.MemberIfNotEmpty("DeregisterCriticalServiceAfter"u8, DeregisterAfter);
            json.EndObject();
        }

        json.EndObject();
    }
}
