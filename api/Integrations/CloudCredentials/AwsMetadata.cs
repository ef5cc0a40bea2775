using System.Text.Json;
using Praetor.Core;

namespace Praetor.Api.Integrations.CloudCredentials;

/// <summary>What an EC2 instance can ask about itself: version 2 of the instance metadata service, else version 1.</summary>
/// <param name="client">Sends the requests.</param>
/// <param name="endpoint">The address of the service; empty for that of the environment or the default.</param>
internal sealed class AwsMetadata(CloudClient client, string endpoint = "")
{
    private const string TokenHeader = "X-aws-ec2-metadata-token";

    /// <summary>The session token; empty after the request for it has failed.</summary>
    private string? _token;
    private string _tokenError = "";

    /// <summary>A text below <c>latest/</c>, such as <c>meta-data/placement/region</c>.</summary>
    /// <exception cref="IOException">This is no EC2 instance, or it does not know that.</exception>
    public async Task<string> GetAsync(string path, CancellationToken cancellation)
    {
        if (IsSet("AWS_EC2_METADATA_DISABLED"))
            throw new IOException("the instance metadata is needed, but AWS_EC2_METADATA_DISABLED is set");
        var isV6 = client.Variable("AWS_EC2_METADATA_SERVICE_ENDPOINT_MODE").Equals("IPv6", StringComparison.OrdinalIgnoreCase);
        var service = Texts.FirstOf(endpoint, client.Variable("AWS_EC2_METADATA_SERVICE_ENDPOINT"),
            isV6 ? "http://[fd00:ec2::254]" : "http://169.254.169.254").TrimEnd('/');
        _token ??= await FindTokenAsync(service, cancellation).ConfigureAwait(false);
        try
        {
            var header = _token.Length > 0 ? TokenHeader : "";
            var url = $"{service}/latest/{path}";
            return (await client.AskLocallyAsync(HttpMethod.Get, url, header, _token, cancellation).ConfigureAwait(false)).Trim();
        }
        catch (CloudRefusalException refusal) when (_token.Length == 0 && refusal.Status == System.Net.HttpStatusCode.Unauthorized)
        {
            throw new IOException($"the instance metadata requires a session token, but {_tokenError}; "
                + "in a container, raise the instance's HttpPutResponseHopLimit to 2");
        }
    }

    /// <summary>The region of the instance.</summary>
    public Task<string> RegionAsync(CancellationToken cancellation) => GetAsync("meta-data/placement/region", cancellation);

    /// <summary>The key of the instance's role.</summary>
    public async Task<AwsCredentials> CredentialsAsync(CancellationToken cancellation)
    {
        const string roles = "meta-data/iam/security-credentials/";
        var role = (await GetAsync(roles, cancellation).ConfigureAwait(false)).Split('\n')[0];
        var answer = await GetAsync(roles + role, cancellation).ConfigureAwait(false);
        return AwsCredentials.FromJson(JsonElement.Parse(answer), "the instance metadata");
    }

    /// <summary>By default the answer to this request travels one hop only, so it never reaches a container.</summary>
    private async Task<string> FindTokenAsync(string service, CancellationToken cancellation)
    {
        try
        {
            var url = $"{service}/latest/api/token";
            return await client.AskLocallyAsync(HttpMethod.Put, url, $"{TokenHeader}-ttl-seconds", "300", cancellation)
                .ConfigureAwait(false);
        }
        catch (IOException failed) when (!IsSet("AWS_EC2_METADATA_V1_DISABLED"))
        {
            _tokenError = failed.Message;
            return "";
        }
    }

    private bool IsSet(string variable) => client.Variable(variable).Equals("true", StringComparison.OrdinalIgnoreCase);
}
