using Praetor.Api.Integrations.CloudCredentials;
using Praetor.Core;

namespace Praetor.Api.Integrations.S3;

/// <summary>Where a bucket is, and who asks it.</summary>
/// <param name="Url">What stands before a key. It ends with a slash.</param>
/// <param name="Region">The region for which requests are signed.</param>
/// <param name="Key">Signs them.</param>
internal sealed record S3Access(string Url, string Region, AwsCredentials Key)
{
    /// <summary>Takes what the settings leave open from the environment, the shared files and the machine's role.</summary>
    public static async Task<S3Access> FindAsync(S3Settings settings, CloudClient client, CancellationToken cancellation)
    {
        if (settings.Fault is { } fault)
            throw new IOException(fault);
        var session = new AwsSession(client)
        {
            Key = AwsCredentials.Of(settings["access_key_id"], settings["secret_access_key"], settings["session_token"]),
            StsEndpoint = settings["sts_endpoint"],
        };
        string given = Texts.FirstOf(Either("s3_endpoint"), client.Variable("AWS_ENDPOINT_URL_S3"), Either("endpoint_url"));
        string region = settings["s3_region"];
        if (region.Length == 0)
            region = await session.ConfiguredRegionAsync(cancellation).ConfigureAwait(false);
        if (region.Length == 0)
            region = given.Length > 0 ? "us-east-1" : throw new IOException("no region is set. Set s3_region or AWS_REGION");
        if (Uri.EscapeDataString(region) != region)
            throw new IOException("the region must be a name such as us-east-1");

        // S3 names its hosts with IPv6 unlike the other services.
        bool isDualStack = Either("use_dualstack_endpoint").Equals("true", StringComparison.OrdinalIgnoreCase);
        string regional = AwsPartition.UrlOf(isDualStack ? "s3.dualstack" : "s3", region);
        Uri at = session.EndpointOf("s3", region, Texts.FirstOf(given, regional));
        // No wildcard certificate covers a bucket with a dot in its name.
        bool isInPath = settings.Has("s3_force_path_style") || (given.Length > 0 && settings["s3_force_path_style"].Length == 0)
            || at.HostNameType != UriHostNameType.Dns || settings.Bucket.AsSpan().ContainsAny('.', '_');
        string rest = at.Authority + at.AbsolutePath.TrimEnd('/');
        string url = isInPath ? $"{at.Scheme}://{rest}/{settings.Bucket}/" : $"{at.Scheme}://{settings.Bucket}.{rest}/";

        bool hasRole = settings.Has("role_arn") || settings.Has("role_session_name") || settings.Has("web_identity_token_file");
        var role = new AwsRole(Either("role_arn"), Either("role_session_name"));
        if (hasRole && role.Arn.Length == 0)
            throw new IOException("role_session_name and web_identity_token_file need role_arn");
        string tokenFile = session.Key is null ? Either("web_identity_token_file") : settings["web_identity_token_file"];
        try
        {
            if (hasRole && tokenFile.Length > 0)
                return new(url, region, await session.AssumeWithTokenAsync(role, tokenFile, region, cancellation).ConfigureAwait(false));
            AwsCredentials key = await session.CredentialsAsync(region, cancellation).ConfigureAwait(false);
            return new(url, region, hasRole ? await session.AssumeAsync(role, key, region, cancellation).ConfigureAwait(false) : key);
        }
        catch (IOException failed)
        {
            throw new IOException($"no credentials: {failed.Message}. Give an access key, a profile or a role");
        }

        string Either(string name) => Texts.FirstOf(settings[name], client.Variable($"AWS_{name.ToUpperInvariant()}"));
    }
}
