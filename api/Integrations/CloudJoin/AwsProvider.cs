using Praetor.Api.Integrations.CloudCredentials;
using Praetor.Core;

namespace Praetor.Api.Integrations.CloudJoin;

/// <summary>Instances of Amazon EC2 that run and have a tag (DescribeInstances, version 2016-11-15), or such tasks of ECS.</summary>
internal sealed class AwsProvider : ICloudProvider
{
    /// <inheritdoc/>
    public string[] Keys { get; } =
    [
        "tag_key", "tag_value", "region", "addr_type", "service", "ecs_cluster", "ecs_family", "endpoint",
        "access_key_id", "secret_access_key", "session_token",
    ];

    /// <inheritdoc/>
    public string[] RequiredKeys => ["tag_key", "tag_value"];

    /// <inheritdoc/>
    public async Task<IReadOnlyList<string>> FindAsync(CloudJoinLine line, CloudClient client, CancellationToken cancellation)
    {
        var (tagKey, tagValue) = (line.Need("tag_key"), line.Need("tag_value"));
        var service = Texts.FirstOf(line.Get("service"), "ec2");
        if (service is not ("ec2" or "ecs"))
            throw new IOException("service must be ec2 or ecs");
        if (service == "ecs" && line.Get("addr_type") is not ("" or "private_v4"))
            throw new IOException("addr_type must be private_v4 with service=ecs");
        Func<XmlTree, string?> addressOf = line.Get("addr_type") switch
        {
            "" or "private_v4" => static instance => instance.Text("privateIpAddress"),
            "public_v4" => static instance => instance.Text("ipAddress"),
            "public_v6" or "private_v6" => static instance => instance.All("networkInterfaceSet", "item", "ipv6AddressesSet", "item").FirstOrDefault()?.Text("ipv6Address"),
            _ => throw new IOException("addr_type must be private_v4, public_v4 or public_v6"),
        };
        var aws = new AwsSession(client)
        {
            Key = AwsCredentials.Of(line.Get("access_key_id"), line.Get("secret_access_key"), line.Get("session_token")),
        };
        var region = Texts.FirstOf(line.Get("region"), client.Variable("AWS_REGION"));
        if (region.Length == 0)
            region = await FindRegionAsync(aws, cancellation).ConfigureAwait(false);
        var credentials = await aws.CredentialsAsync(region, cancellation).ConfigureAwait(false);
        var endpoint = aws.EndpointOf(service, region, line.Get("endpoint"));

        async Task<string> SendAsync(string body, (string, string)[] headers)
        {
            using var request = AwsSignature.Sign(endpoint, body, credentials, region, service, client.Time.GetUtcNow(), headers)
                .ToMessage();
            return await client.SendAsync(request, tls: null, cancellation).ConfigureAwait(false);
        }

        if (service == "ecs")
            return await new EcsTasks(SendAsync).FindAsync(line).ConfigureAwait(false);
        return await CloudProviders.ReadPagesAsync<string>(async (next, found) =>
        {
            var form = $"Action=DescribeInstances&Version=2016-11-15&Filter.1.Name={Encode($"tag:{tagKey}")}&Filter.1.Value.1={Encode(tagValue)}"
                + $"&Filter.2.Name=instance-state-name&Filter.2.Value.1=running{(next.Length > 0 ? $"&NextToken={Encode(next)}" : "")}";
            var answer = XmlTree.Parse(await SendAsync(form, []).ConfigureAwait(false));
            found.AddRange(answer.All("reservationSet", "item", "instancesSet", "item").Select(addressOf).OfType<string>().Where(static address => address.Length > 0));
            return answer.Text("nextToken") ?? "";
        }).ConfigureAwait(false);
    }

    /// <summary>Members run where this machine runs. The default region of the user's tools counts only outside of AWS.</summary>
    private static async Task<string> FindRegionAsync(AwsSession aws, CancellationToken cancellation)
    {
        try
        {
            return await aws.MachineRegionAsync(cancellation).ConfigureAwait(false);
        }
        catch (IOException)
        {
            if (await aws.ConfiguredRegionAsync(cancellation).ConfigureAwait(false) is { Length: > 0 } region)
                return region;
            throw;
        }
    }

    private static string Encode(string value) => Uri.EscapeDataString(value);
}
