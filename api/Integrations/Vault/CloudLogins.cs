using System.Text.Json;
using Praetor.Api.Client;
using Praetor.Api.Integrations.CloudCredentials;
using Praetor.Core;
using Praetor.Core.Json;
using Praetor.Runtime.Mesh;

namespace Praetor.Api.Integrations.Vault;

/// <summary>The logins <c>aws</c>, <c>azure</c> and <c>gcp</c>: a proof of the identity that a cloud has given to this machine.</summary>
/// <param name="access">The settings.</param>
/// <param name="cloud">Asks the cloud.</param>
internal sealed class CloudLogins(VaultAccess access, CloudClient cloud)
{
    /// <summary>With these alone, a login at AWS uses nothing of this machine and asks no other server.</summary>
    private static readonly string[] s_plainAws =
        ["access_key", "secret_key", "session_token", "region", "role", "header_value", "max_retries"];

    private readonly LoginParameters _given = new(access);

    /// <summary>True if the login uses the identity, the files or the environment of this machine.</summary>
    public static bool UsesMachine(VaultAccess access)
    {
        var given = new LoginParameters(access);
        bool hasKey = given["access_key"].Length > 0 && given["secret_key"].Length > 0 && given.All.Keys.All(s_plainAws.Contains);
        return access.LoginType is "aws" or "azure" or "gcp" && !HasProof(given) && !(access.LoginType == "aws" && hasKey);
    }

    /// <summary>Returns the members of the login.</summary>
    /// <exception cref="AuthorityRefusedException">A parameter is missing, or the cloud gives no proof.</exception>
    public async Task<SortedList<string, object?>> MembersAsync(CancellationToken cancellation)
    {
        if (HasProof(_given))
            return _given.All;
        try
        {
            return await CloudClient.GuardAsync(() => access.LoginType switch
            {
                "aws" => AwsAsync(cancellation),
                "azure" => AzureAsync(cancellation),
                _ => GoogleAsync(cancellation),
            }).ConfigureAwait(false);
        }
        catch (IOException failed)
        {
            throw new AuthorityRefusedException($"the auth method {access.LoginType} gets no credentials: {failed.Message}", failed);
        }
    }

    /// <summary>True if the parameters are already those of Vault's login.</summary>
    private static bool HasProof(LoginParameters given) =>
        Texts.FirstOf(given["jwt"], given["identity"], given["pkcs7"], given["iam_http_request_method"]).Length > 0;

    /// <summary>A signed GetCallerIdentity, which Vault sends to AWS.</summary>
    private async Task<SortedList<string, object?>> AwsAsync(CancellationToken cancellation)
    {
        if (_given["web_identity_token"].Length > 0)
            throw new IOException("web_identity_token is not supported; use web_identity_token_file");
        if ((_given["access_key"].Length > 0) != (_given["secret_key"].Length > 0))
            throw new IOException("access_key and secret_key belong together");
        var aws = new AwsSession(cloud)
        {
            Key = AwsCredentials.Of(_given["access_key"], _given["secret_key"], _given["session_token"]),
            Profile = _given["profile"],
            CredentialsFile = _given["filename"],
            StsEndpoint = _given["sts_endpoint"],
        };
        string region = Texts.FirstOf(
            _given["region"], cloud.Variable("AWS_REGION"), cloud.Variable("AWS_DEFAULT_REGION"), "us-east-1");
        AwsCredentials key;
        if (_given["web_identity_token_file"] is { Length: > 0 } file)
            key = await aws.AssumeWithTokenAsync(RoleOf(_given.Need("role_arn")), file, region, cancellation).ConfigureAwait(false);
        else
        {
            key = await aws.CredentialsAsync(region, cancellation).ConfigureAwait(false);
            if (_given["role_arn"] is { Length: > 0 } arn)
                key = await aws.AssumeAsync(RoleOf(arn), key, region, cancellation).ConfigureAwait(false);
        }

        // Vault sends the request to the global endpoint unless it is configured otherwise, and that takes signatures for us-east-1.
        Uri sts = aws.EndpointOf("sts", region, region == "us-east-1" ? "sts.amazonaws.com" : AwsPartition.UrlOf("sts", region));
        (string, string)[] server = _given["header_value"] is { Length: > 0 } id ? [("x-vault-aws-iam-server-id", id)] : [];
        AwsPost request = AwsSignature.Sign(sts, AwsSignature.GetCallerIdentity, key, region, "sts", cloud.Time.GetUtcNow(), server);
        return LoginParameters.Read(CompactJson.ObjectOf(json =>
        {
            request.WriteLoginMembers(json);
            json.MemberIfNotEmpty("role"u8, _given["role"]);
        }));
    }

    private AwsRole RoleOf(string arn) => new(arn, _given["role_session_name"], _given["role_external_id"]);

    /// <summary>A token of the managed identity, and the names of the virtual machine.</summary>
    private async Task<SortedList<string, object?>> AzureAsync(CancellationToken cancellation)
    {
        (string role, string resource) = (_given.Need("role"), _given.Need("resource"));
        var azure = new AzureToken(cloud) { ClientId = _given["client_id"], ObjectId = _given["object_id"] };
        JsonElement instance = await azure.AskMetadataAsync("instance?api-version=2018-02-01", cancellation).ConfigureAwait(false);
        string token = await azure.FindAsync(resource, cancellation).ConfigureAwait(false);
        string Of(string member, string name) => Texts.FirstOf(_given[member], instance.Field("compute").Text(name));
        return LoginParameters.Members(
            ("role", role), ("jwt", token), ("vm_name", Of("vm_name", "name")), ("vmss_name", Of("vmss_name", "vmScaleSetName")),
            ("resource_group_name", Of("resource_group_name", "resourceGroupName")),
            ("subscription_id", Of("subscription_id", "subscriptionId")));
    }

    /// <summary>The identity token of the instance, or a JWT that IAM signs for a service account.</summary>
    private async Task<SortedList<string, object?>> GoogleAsync(CancellationToken cancellation)
    {
        string role = _given.Need("role");
        string identity = $"instance/service-accounts/default/identity?format=full&audience={Escaped($"{access.Address}/vault/{role}")}";
        string jwt = _given["type"] switch
        {
            "gce" => await GoogleToken.AskMetadataAsync(cloud, identity, cancellation).ConfigureAwait(false),
            "iam" or "" => await SignAtGoogleAsync(_given.Need("service_account_email"), role, cancellation).ConfigureAwait(false),
            _ => throw new IOException("type must be gce or iam"),
        };
        return LoginParameters.Members(("role", role), ("jwt", jwt));
    }

    private async Task<string> SignAtGoogleAsync(string account, string role, CancellationToken cancellation)
    {
        string claims = CompactJson.ObjectOf(json =>
        {
            json.Member("aud"u8, $"vault/{role}");
            json.Member("sub"u8, account);
            // Vault refuses a JWT that lives longer than 15 minutes.
            json.Member("exp"u8, cloud.Time.GetUtcNow().AddMinutes(10).ToUnixTimeSeconds());
        });
        string body = CompactJson.Of(json => json.Any(LoginParameters.Members(("payload", claims))));
        string token = await GoogleToken.FindAsync("", GoogleToken.CloudPlatform, cloud, cancellation).ConfigureAwait(false);
        string other = cloud.Variable("CLOUDSDK_API_ENDPOINT_OVERRIDES_IAMCREDENTIALS");
        string api = Texts.FirstOf(other, "https://iamcredentials.googleapis.com");
        var url = new Uri($"{api.TrimEnd('/')}/v1/projects/-/serviceAccounts/{Escaped(account)}:signJwt");
        return (await cloud.PostJsonAsync(url, token, body, cancellation).ConfigureAwait(false)).Text("signedJwt");
    }

    private static string Escaped(string text) => Uri.EscapeDataString(text);
}
