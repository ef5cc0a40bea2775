using System.Security.Cryptography;
using System.Text.Json;
using Praetor.Api.Client;
using Praetor.Core;
using Praetor.Core.Json;

namespace Praetor.Api.Integrations.CloudCredentials;

/// <summary>Access tokens of Google. Every failure is an <see cref="IOException"/> without secrets.</summary>
internal static class GoogleToken
{
    /// <summary>The scope that leaves all limits to IAM. Calls of the IAM Credentials API need it.</summary>
    public const string CloudPlatform = "https://www.googleapis.com/auth/cloud-platform";

    /// <summary>A token from the first of: the given file, the environment's, that of gcloud, the instance's service account.</summary>
    public static Task<string> FindAsync(string file, string scope, CloudClient client, CancellationToken cancellation) =>
        CloudClient.GuardAsync(async () =>
        {
            var named = Texts.FirstOf(file, client.Variable("GOOGLE_APPLICATION_CREDENTIALS"));
            var path = Texts.FirstOf(named, $"{client.Variable("HOME")}/.config/gcloud/application_default_credentials.json");
            if (await client.ReadFileAsync(path, "credentials_file", cancellation).ConfigureAwait(false) is { } text)
                return await FromCredentialsAsync(text, scope, client, cancellation).ConfigureAwait(false);
            if (named.Length > 0)
                throw new IOException("credentials_file does not exist");
            var answer = await AskMetadataAsync(client, "instance/service-accounts/default/token", cancellation).ConfigureAwait(false);
            return TokenOf(JsonElement.Parse(answer));
        });

    /// <summary>A token for the JSON of a credentials file.</summary>
    public static Task<string> FromCredentialsAsync(string json, string scope, CloudClient client, CancellationToken cancellation) =>
        CloudClient.GuardAsync(() => FromFileAsync(JsonElement.Parse(json), scope, client, cancellation));

    /// <summary>What an instance can ask about itself.</summary>
    public static async Task<string> AskMetadataAsync(CloudClient client, string path, CancellationToken cancellation)
    {
        var host = Texts.FirstOf(client.Variable("GCE_METADATA_HOST"), "metadata.google.internal");
        return (await client.AskLocallyAsync(HttpMethod.Get, $"http://{host}/computeMetadata/v1/{path}", "Metadata-Flavor", "Google", cancellation).ConfigureAwait(false)).Trim();
    }

    /// <summary>The token of the file's own identity, or that of the service account which this identity impersonates.</summary>
    private static async Task<string> FromFileAsync(JsonElement file, string scope, CloudClient client, CancellationToken cancellation)
    {
        if (file.Text("service_account_impersonation_url") is not { Length: > 0 } url)
            return await OwnTokenAsync(file, scope, client, cancellation).ConfigureAwait(false);
        var source = file.Text("type") == "impersonated_service_account"
            ? FromFileAsync(file.Field("source_credentials"), CloudPlatform, client, cancellation)
            : OwnTokenAsync(file, CloudPlatform, client, cancellation);
        var token = await source.ConfigureAwait(false);
        var body = CompactJson.ObjectOf(json =>
        {
            json.Name("scope"u8);
            json.StringList([scope]);
            json.Name("delegates"u8);
            json.StringList([.. file.Field("delegates").Elements().Select(static each => each.AsText())]);
        });
        return TokenOf(await client.PostJsonAsync(new Uri(url), token, body, cancellation).ConfigureAwait(false), "accessToken");
    }

    private static async Task<string> OwnTokenAsync(JsonElement file, string scope, CloudClient client, CancellationToken cancellation)
    {
        if (file.Text("type") == "external_account")
            return TokenOf(await new GoogleFederation(file, client).ExchangeAsync(scope, cancellation).ConfigureAwait(false));
        var server = Texts.FirstOf(file.Text("token_uri"), "https://oauth2.googleapis.com/token");
        var form = file.Text("type") switch
        {
            "service_account" => new Dictionary<string, string>
            {
                ["grant_type"] = "urn:ietf:params:oauth:grant-type:jwt-bearer",
                ["assertion"] = Assertion(file, scope, server, client.Time.GetUtcNow()),
            },
            "authorized_user" => new Dictionary<string, string>
            {
                ["grant_type"] = "refresh_token",
                ["client_id"] = file.GetProperty("client_id").GetString()!,
                ["client_secret"] = file.GetProperty("client_secret").GetString()!,
                ["refresh_token"] = file.GetProperty("refresh_token").GetString()!,
            },
            _ => throw new IOException(
                "credentials_file must be of type service_account, authorized_user, external_account or impersonated_service_account"),
        };
        return TokenOf(await client.PostFormAsync(new Uri(server), form, cancellation).ConfigureAwait(false));
    }

    private static string TokenOf(JsonElement answer, string name = "access_token") =>
        answer.Text(name) is { Length: > 0 } token ? token : throw new IOException("the answer has no access token");

    private static string Assertion(JsonElement file, string scope, string server, DateTimeOffset now)
    {
        using var key = RSA.Create();
        key.ImportFromPem(file.Text("private_key"));
        return JwtAssertion.Sign(key, thumbprint: "", now, TimeSpan.FromHours(1), json =>
        {
            json.Member("iss"u8, file.Text("client_email"));
            json.Member("scope"u8, scope);
            json.Member("aud"u8, server);
        });
    }
}
