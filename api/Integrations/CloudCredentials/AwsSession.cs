using System.Globalization;
using System.Text.Json;
using Praetor.Api.Client;
using Praetor.Core;
using Praetor.Runtime.Processes;

namespace Praetor.Api.Integrations.CloudCredentials;

/// <summary>
/// Finds the region, the credentials and the endpoints of AWS where its SDKs look for them. It serves one attempt, so that rotated files
/// are read again. Every failure is an <see cref="IOException"/> without secrets. A source that is configured and fails ends the search:
/// the next one would be another identity.
/// </summary>
internal sealed class AwsSession(CloudClient client)
{
    private const int MaxSourceProfiles = 8;

    private AwsProfiles? _profiles;

    /// <summary>A key that takes the place of the search. Optional.</summary>
    public AwsCredentials? Key { get; init; }

    /// <summary>The profile, in place of AWS_PROFILE. It precedes the environment's credentials. Optional.</summary>
    public string Profile { get; init; } = "";

    /// <summary>The credentials file, in place of AWS_SHARED_CREDENTIALS_FILE. Optional.</summary>
    public string CredentialsFile { get; init; } = "";

    /// <summary>The address of STS, in place of that of the environment or the region. Optional.</summary>
    public string StsEndpoint { get; init; } = "";

    /// <summary>The metadata service of this instance.</summary>
    public AwsMetadata Metadata { get; } = new(client);

    private string NamedProfile => Texts.FirstOf(Profile, client.Variable("AWS_PROFILE"));

    /// <summary>The region of the environment or the profile; else empty.</summary>
    public async Task<string> ConfiguredRegionAsync(CancellationToken cancellation)
    {
        if (Texts.FirstOf(client.Variable("AWS_REGION"), client.Variable("AWS_DEFAULT_REGION")) is { Length: > 0 } region)
            return region;
        var profiles = await ProfilesAsync(cancellation).ConfigureAwait(false);
        return profiles.Find(Texts.FirstOf(NamedProfile, "default"))?.GetValueOrDefault("region") ?? "";
    }

    /// <summary>The region in which this ECS task or EC2 instance runs.</summary>
    public Task<string> MachineRegionAsync(CancellationToken cancellation) => CloudClient.GuardAsync(async () =>
    {
        try
        {
            if (client.Variable("ECS_CONTAINER_METADATA_URI_V4") is not { Length: > 0 } container)
                return await Metadata.RegionAsync(cancellation).ConfigureAwait(false);
            var task = await client.AskLocallyAsync(HttpMethod.Get, $"{container}/task", "", "", cancellation).ConfigureAwait(false);
            return JsonElement.Parse(task).Text("TaskARN").Split(':') is ["arn", _, _, { Length: > 0 } region, ..]
                ? region
                : throw new IOException("the task metadata names none");
        }
        catch (IOException failed)
        {
            throw new IOException($"no region is set, and that of this machine is unknown: {failed.Message}");
        }
    });

    /// <summary>The address of a service: the given one, that of the environment, that of the region.</summary>
    public Uri EndpointOf(string service, string region, string given = "")
    {
        bool isDualStack = client.Variable("AWS_USE_DUALSTACK_ENDPOINT").Equals("true", StringComparison.OrdinalIgnoreCase);
        var url = Texts.FirstOf(given, client.Variable($"AWS_ENDPOINT_URL_{service.ToUpperInvariant()}"),
            client.Variable("AWS_ENDPOINT_URL"), AwsPartition.UrlOf(service, region, isDualStack));
        return Uri.TryCreate(url.Contains("://", StringComparison.Ordinal) ? url : $"https://{url}", UriKind.Absolute, out var uri)
            && uri.Scheme is "http" or "https"
            ? uri
            : throw new IOException($"the region or the endpoint of {service} gives no valid URL");
    }

    /// <summary>
    /// The first of: <see cref="Key"/>, the environment's key, the environment's web identity, the profile, the container's role, the
    /// instance's role. Roles are assumed at the STS of <paramref name="region"/>.
    /// </summary>
    public Task<AwsCredentials> CredentialsAsync(string region, CancellationToken cancellation) => CloudClient.GuardAsync(async () =>
    {
        if ((Key ?? (Profile.Length == 0 ? AwsCredentials.FromEnvironment(client) : null)) is { } key)
            return key;
        if (Profile.Length == 0 && client.Variable("AWS_WEB_IDENTITY_TOKEN_FILE") is { Length: > 0 } tokenFile)
        {
            if (client.Variable("AWS_ROLE_ARN") is not { Length: > 0 } arn)
                throw new IOException("AWS_WEB_IDENTITY_TOKEN_FILE needs AWS_ROLE_ARN");
            var role = new AwsRole(arn, client.Variable("AWS_ROLE_SESSION_NAME"));
            return await AssumeWithTokenAsync(role, tokenFile, region, cancellation).ConfigureAwait(false);
        }

        var profiles = await ProfilesAsync(cancellation).ConfigureAwait(false);
        var name = Texts.FirstOf(NamedProfile, "default");
        if (name != "default" && profiles.Find(name) is null)
            throw new IOException("the profile that AWS_PROFILE or a setting names is in neither of the shared files of AWS");
        return await FromProfileAsync(name, region, depth: 0, cancellation).ConfigureAwait(false);
    });

    /// <summary>Gets the key of a role with another key.</summary>
    public Task<AwsCredentials> AssumeAsync(AwsRole role, AwsCredentials source, string region, CancellationToken cancellation) =>
        CloudClient.GuardAsync(async () =>
        {
            var sts = EndpointOf("sts", region, StsEndpoint);
            using var request = AwsSignature.Sign(sts, FormOf("AssumeRole", role), source, region, "sts", client.Time.GetUtcNow())
                .ToMessage();
            return await AskForRoleAsync("AssumeRole", request, cancellation).ConfigureAwait(false);
        });

    /// <summary>Gets the key of a role with the OpenID Connect token in a file, as a pod of EKS does.</summary>
    public Task<AwsCredentials> AssumeWithTokenAsync(AwsRole role, string tokenFile, string region, CancellationToken cancellation) =>
        CloudClient.GuardAsync(async () =>
        {
            const string action = "AssumeRoleWithWebIdentity";
            var token = await client.NeedFileAsync(tokenFile, "the web identity token file", cancellation).ConfigureAwait(false);
            var form = FormOf(action, role with { ExternalId = "" }) + Field("WebIdentityToken", token);
            using var request = new AwsPost(EndpointOf("sts", region, StsEndpoint), form, [("content-type", AwsSignature.FormType)])
                .ToMessage();
            return await AskForRoleAsync(action, request, cancellation).ConfigureAwait(false);
        });

    private async Task<AwsProfiles> ProfilesAsync(CancellationToken cancellation)
    {
        return _profiles ??= new AwsProfiles(
            await ReadAsync("config", client.Variable("AWS_CONFIG_FILE")).ConfigureAwait(false),
            await ReadAsync("credentials", Texts.FirstOf(CredentialsFile, client.Variable("AWS_SHARED_CREDENTIALS_FILE")))
                .ConfigureAwait(false));

        async Task<string> ReadAsync(string name, string path)
        {
            path = Texts.FirstOf(path, $"~/.aws/{name}");
            path = path.StartsWith("~/", StringComparison.Ordinal) ? client.Variable("HOME") + path[1..] : path;
            return await client.ReadFileAsync(path, $"the shared {name} file", cancellation).ConfigureAwait(false) ?? "";
        }
    }

    private async Task<AwsCredentials> FromProfileAsync(string name, string region, int depth, CancellationToken cancellation)
    {
        var profile = _profiles!.Find(name);
        string Get(string setting) => profile?.GetValueOrDefault(setting) ?? "";
        var key = AwsCredentials.Of(Get("aws_access_key_id"), Get("aws_secret_access_key"), Get("aws_session_token"));
        if (key is null && Get("aws_access_key_id").Length + Get("aws_secret_access_key").Length > 0)
            throw new IOException("a profile needs both aws_access_key_id and aws_secret_access_key");
        // A source profile that has a key ends the chain, also if it names a role.
        if (key is not null && depth > 0)
            return key;

        var role = new AwsRole(Get("role_arn"), Get("role_session_name"), Get("external_id"));
        var (source, tokenFile) = (Get("source_profile"), Get("web_identity_token_file"));
        if (role.Arn.Length == 0)
        {
            return key is null && source.Length + tokenFile.Length + Get("credential_source").Length > 0
                ? throw new IOException("source_profile, credential_source and web_identity_token_file need role_arn")
                : await OwnKeyAsync().ConfigureAwait(false);
        }

        if (Get("mfa_serial").Length > 0)
            throw new IOException("a profile with mfa_serial is not supported; use credential_process");
        if (tokenFile.Length > 0)
            return await AssumeWithTokenAsync(role, tokenFile, region, cancellation).ConfigureAwait(false);
        var from = source.Length > 0 && source != name ? SourceKeyAsync() : OwnKeyAsync();
        return await AssumeAsync(role, await from.ConfigureAwait(false), region, cancellation).ConfigureAwait(false);

        Task<AwsCredentials> SourceKeyAsync() =>
            _profiles.Find(source) is null ? throw new IOException("a source_profile is in neither of the shared files of AWS")
            : depth == MaxSourceProfiles ? throw new IOException("the source_profile settings form a circle or too long a chain")
            : FromProfileAsync(source, region, depth + 1, cancellation);

        async Task<AwsCredentials> OwnKeyAsync()
        {
            if (key is not null)
                return key;
            if (Get("credential_source") is { Length: > 0 } kind)
                return await FromSourceAsync(kind, cancellation).ConfigureAwait(false);
            if (Get("credential_process") is { Length: > 0 } command)
                return await FromProcessAsync(command, cancellation).ConfigureAwait(false);
            if (Get("sso_session").Length + Get("sso_start_url").Length + Get("login_session").Length > 0)
                throw new IOException("a profile with single sign-on is not supported; use credential_process");
            return await FromContainerAsync(cancellation).ConfigureAwait(false)
                ?? await Metadata.CredentialsAsync(cancellation).ConfigureAwait(false);
        }
    }

    private async Task<AwsCredentials> FromSourceAsync(string kind, CancellationToken cancellation) => kind switch
    {
        "Environment" => AwsCredentials.FromEnvironment(client),
        "EcsContainer" => await FromContainerAsync(cancellation).ConfigureAwait(false),
        "Ec2InstanceMetadata" => await Metadata.CredentialsAsync(cancellation).ConfigureAwait(false),
        _ => throw new IOException("credential_source must be Environment, EcsContainer or Ec2InstanceMetadata"),
    } ?? throw new IOException($"credential_source {kind} has no credentials");

    private async Task<AwsCredentials> FromProcessAsync(string command, CancellationToken cancellation)
    {
        const string what = "credential_process";
        var printed = await client.RunAsync(ChildCommand.InSystemShell(command), what, cancellation).ConfigureAwait(false);
        return printed.Number("Version") == 1
            ? AwsCredentials.FromJson(printed, what)
            : throw new IOException($"{what} must print Version 1");
    }

    /// <summary>The role of an ECS task, or of a pod with EKS Pod Identity; null outside of these.</summary>
    private async Task<AwsCredentials?> FromContainerAsync(CancellationToken cancellation)
    {
        var relative = client.Variable("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI");
        var url = relative.Length > 0 ? $"http://169.254.170.2{relative}" : client.Variable("AWS_CONTAINER_CREDENTIALS_FULL_URI");
        if (url.Length == 0)
            return null;
        var token = client.Variable("AWS_CONTAINER_AUTHORIZATION_TOKEN");
        if (client.Variable("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE") is { Length: > 0 } file)
            token = await client.NeedFileAsync(file, "the container's authorization token", cancellation).ConfigureAwait(false);
        var header = token.Length > 0 ? "Authorization" : "";
        var answer = await client.AskLocallyAsync(HttpMethod.Get, url, header, token, cancellation).ConfigureAwait(false);
        return AwsCredentials.FromJson(JsonElement.Parse(answer), "the container's credentials service");
    }

    private async Task<AwsCredentials> AskForRoleAsync(string action, HttpRequestMessage request, CancellationToken cancellation)
    {
        try
        {
            var answer = XmlTree.Parse(await client.SendAsync(request, tls: null, cancellation).ConfigureAwait(false));
            var key = answer.All($"{action}Result", "Credentials").FirstOrDefault();
            return AwsCredentials.Of(key?.Text("AccessKeyId"), key?.Text("SecretAccessKey"), key?.Text("SessionToken"))
                ?? throw new IOException("the answer has no access key");
        }
        catch (IOException failed)
        {
            throw new IOException($"{action}: {failed.Message}");
        }
    }

    private string FormOf(string action, AwsRole role)
    {
        var session = string.Create(CultureInfo.InvariantCulture, $"praetor-{client.Time.GetUtcNow().ToUnixTimeMilliseconds()}");
        return $"Action={action}&Version=2011-06-15{Field("RoleArn", role.Arn)}"
            + Field("RoleSessionName", Texts.FirstOf(role.SessionName, session)) + Field("ExternalId", role.ExternalId);
    }

    private static string Field(string name, string value) => value.Length > 0 ? $"&{name}={Uri.EscapeDataString(value)}" : "";
}

/// <summary>A role to assume. The session gets a name from the clock if it has none.</summary>
internal sealed record AwsRole(string Arn, string SessionName = "", string ExternalId = "");
