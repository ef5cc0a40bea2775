using System.Text.Json;
using Praetor.Api.Client;
using Praetor.Api.Integrations.CloudCredentials;
using Praetor.Core;

namespace Praetor.Api.Integrations.CloudJoin;

/// <summary>Network interfaces of Microsoft Azure that have a tag, or belong to a scale set (Azure Resource Manager).</summary>
internal sealed class AzureProvider : ICloudProvider
{
    /// <inheritdoc/>
    public string[] Keys { get; } =
        ["tag_name", "tag_value", "resource_group", "vm_scale_set", "subscription_id", "tenant_id", "client_id", "secret_access_key"];

    /// <inheritdoc/>
    public async Task<IReadOnlyList<string>> FindAsync(CloudJoinLine line, CloudClient client, CancellationToken cancellation)
    {
        var manager = Texts.FirstOf(client.Variable("ARM_ENDPOINT"), "https://management.azure.com").TrimEnd('/');
        string Setting(string key, string variable) => Texts.FirstOf(line.Get(key), client.Variable(variable));
        var subscription = Texts.FirstOf(Setting("subscription_id", "ARM_SUBSCRIPTION_ID"), client.Variable("AZURE_SUBSCRIPTION_ID"));
        if (subscription.Length == 0)
            throw new IOException("subscription_id is missing");
        var (tagName, tagValue) = (line.Get("tag_name"), line.Get("tag_value"));
        var scaleSet = line.Get("vm_scale_set");
        string path;
        if (scaleSet.Length > 0)
            path = $"resourceGroups/{Uri.EscapeDataString(line.Need("resource_group"))}/providers/Microsoft.Compute/virtualMachineScaleSets/{Uri.EscapeDataString(scaleSet)}/networkInterfaces?api-version=2018-10-01";
        else if (tagName.Length > 0 && tagValue.Length > 0)
            path = "providers/Microsoft.Network/networkInterfaces?api-version=2023-09-01";
        else
            throw new IOException("tag_name and tag_value, or resource_group and vm_scale_set are missing");
        var token = await new AzureToken(client)
        {
            TenantId = Setting("tenant_id", "ARM_TENANT_ID"),
            ClientId = Setting("client_id", "ARM_CLIENT_ID"),
            Secret = Setting("secret_access_key", "ARM_CLIENT_SECRET"),
        }.FindAsync($"{manager}/", cancellation).ConfigureAwait(false);

        var first = $"{manager}/subscriptions/{Uri.EscapeDataString(subscription)}/{path}";
        return await CloudProviders.ReadPagesAsync<string>(async (next, found) =>
        {
            // The token must not follow a link elsewhere. A link may spell out the default port.
            var url = new Uri(Texts.FirstOf(next, first));
            if (url.GetLeftPart(UriPartial.Authority) != new Uri(manager).GetLeftPart(UriPartial.Authority))
                throw new IOException("the answer's next page is at another host");
            var answer = await client.GetJsonAsync(url, token, tls: null, cancellation).ConfigureAwait(false);
            foreach (var card in answer.GetProperty("value").Elements())
            {
                if ((scaleSet.Length > 0 || HasTag(card, tagName, tagValue)) && AddressOf(card) is { } address)
                    found.Add(address);
            }

            return answer.Text("nextLink");
        }).ConfigureAwait(false);
    }

    /// <summary>Azure's tag names know no case; their values do.</summary>
    private static bool HasTag(JsonElement card, string name, string value) =>
        card.Field("tags").Members().Any(tag => tag.Name.Equals(name, StringComparison.OrdinalIgnoreCase) && tag.Value.AsText() == value);

    private static string? AddressOf(JsonElement card) => card.Field("properties").Field("ipConfigurations").Elements()
        .Select(static each => each.Field("properties").Text("privateIPAddress")).FirstOrDefault(static address => address.Length > 0);
}
