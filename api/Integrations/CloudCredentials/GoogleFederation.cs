using System.Text;
using System.Text.Json;
using Praetor.Api.Client;
using Praetor.Core;
using Praetor.Core.Json;
using Praetor.Runtime.Processes;

namespace Praetor.Api.Integrations.CloudCredentials;

/// <summary>Workload identity federation: exchanges the token of another system for one of Google (RFC 8693).</summary>
/// <param name="file">A credentials file of the type <c>external_account</c>.</param>
/// <param name="client">Reads and sends.</param>
internal sealed class GoogleFederation(JsonElement file, CloudClient client)
{
    private JsonElement Source => file.Field("credential_source");

    /// <summary>The answer of Google's token service.</summary>
    public async Task<JsonElement> ExchangeAsync(string scope, CancellationToken cancellation)
    {
        var subject = await SubjectTokenAsync(cancellation).ConfigureAwait(false);
        var form = new Dictionary<string, string>
        {
            ["grant_type"] = "urn:ietf:params:oauth:grant-type:token-exchange",
            ["requested_token_type"] = "urn:ietf:params:oauth:token-type:access_token",
            ["audience"] = file.Text("audience"),
            ["scope"] = scope,
            ["subject_token_type"] = file.Text("subject_token_type"),
            ["subject_token"] = subject.Length > 0 ? subject : throw new IOException("credential_source gave no token"),
        };
        var server = Texts.FirstOf(file.Text("token_url"), "https://sts.googleapis.com/v1/token");
        using var request = new HttpRequestMessage(HttpMethod.Post, server);
        if (file.Text("client_id") is { Length: > 0 } id)
        {
            var pair = Convert.ToBase64String(Encoding.UTF8.GetBytes($"{id}:{file.Text("client_secret")}"));
            request.Headers.TryAddWithoutValidation("Authorization", $"Basic {pair}");
        }
        else if (file.Text("workforce_pool_user_project") is { Length: > 0 } project)
        {
            form["options"] = $$"""{"userProject":"{{JsonEncodedText.Encode(project)}}"}""";
        }

        request.Content = new FormUrlEncodedContent(form);
        return JsonElement.Parse(await client.SendAsync(request, tls: null, cancellation).ConfigureAwait(false));
    }

    private async Task<string> SubjectTokenAsync(CancellationToken cancellation)
    {
        if (Source.Text("environment_id") == "aws1")
            return await FromAwsAsync(cancellation).ConfigureAwait(false);
        if (Source.Field("executable").Text("command") is { Length: > 0 } command)
            return await FromCommandAsync(command, cancellation).ConfigureAwait(false);
        string text;
        if (Source.Text("file") is { Length: > 0 } path)
        {
            text = await client.NeedFileAsync(path, "the file of credential_source", cancellation).ConfigureAwait(false);
        }
        else if (Source.Text("url") is { Length: > 0 } url && Source.Text("environment_id").Length == 0)
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, url);
            foreach (var header in Source.Field("headers").Members())
                request.Headers.TryAddWithoutValidation(header.Name, header.Value.AsText());
            // A URL without TLS is a metadata service, which a proxy cannot reach.
            var sent = request.RequestUri!.Scheme == Uri.UriSchemeHttp
                ? client.SendDirectlyAsync(request, cancellation)
                : client.SendAsync(request, tls: null, cancellation);
            text = await sent.ConfigureAwait(false);
        }
        else
        {
            throw new IOException("credential_source must have a file, a url, an executable, or the environment_id aws1");
        }

        var format = Source.Field("format");
        return format.Text("type") == "json" ? JsonElement.Parse(text).Text(format.Text("subject_token_field_name")) : text.Trim();
    }

    private async Task<string> FromCommandAsync(string command, CancellationToken cancellation)
    {
        const string what = "the executable of credential_source";
        if (client.Variable("GOOGLE_EXTERNAL_ACCOUNT_ALLOW_EXECUTABLES") != "1")
            throw new IOException($"{what} needs GOOGLE_EXTERNAL_ACCOUNT_ALLOW_EXECUTABLES=1");
        List<KeyValuePair<string, string>> variables =
        [
            new("GOOGLE_EXTERNAL_ACCOUNT_AUDIENCE", file.Text("audience")),
            new("GOOGLE_EXTERNAL_ACCOUNT_TOKEN_TYPE", file.Text("subject_token_type")),
            new("GOOGLE_EXTERNAL_ACCOUNT_INTERACTIVE", "0"),
        ];
        if (file.Text("service_account_impersonation_url") is { Length: > 0 } url)
            variables.Add(new("GOOGLE_EXTERNAL_ACCOUNT_IMPERSONATED_EMAIL", url.Split('/')[^1].Split(':')[0]));
        if (Source.Field("executable").Text("output_file") is { Length: > 0 } output)
            variables.Add(new("GOOGLE_EXTERNAL_ACCOUNT_OUTPUT_FILE", output));
        var child = new ChildCommand(command.Split(' ', StringSplitOptions.RemoveEmptyEntries)) { Environment = variables };
        var printed = await client.RunAsync(child, what, cancellation).ConfigureAwait(false);
        return printed.Text("success") == "true"
            ? Texts.FirstOf(printed.Text("id_token"), printed.Text("saml_response"))
            : throw new IOException($"{what} reports a failure");
    }

    /// <summary>A signed GetCallerIdentity, which Google sends to AWS. The key is that of the environment or of the instance.</summary>
    private async Task<string> FromAwsAsync(CancellationToken cancellation)
    {
        var service = Source.Text("url") is { Length: > 0 } roles ? new Uri(roles).GetLeftPart(UriPartial.Authority) : "";
        var metadata = new AwsMetadata(client, service);
        var region = Texts.FirstOf(client.Variable("AWS_REGION"), client.Variable("AWS_DEFAULT_REGION"));
        if (region.Length == 0)
            region = await metadata.RegionAsync(cancellation).ConfigureAwait(false);
        var key = AwsCredentials.FromEnvironment(client) ?? await metadata.CredentialsAsync(cancellation).ConfigureAwait(false);
        var address = Source.Text("regional_cred_verification_url").Replace("{region}", region, StringComparison.Ordinal);
        var url = new Uri(Texts.FirstOf(address, $"{AwsPartition.UrlOf("sts", region)}?{AwsSignature.GetCallerIdentity}"));
        var target = ("x-goog-cloud-target-resource", file.Text("audience"));
        var signed = AwsSignature.Sign(url, "", key, region, "sts", client.Time.GetUtcNow(), target);
        return Uri.EscapeDataString(CompactJson.ObjectOf(json =>
        {
            json.Member("url"u8, url.OriginalString);
            json.Member("method"u8, "POST");
            json.Name("headers"u8);
            json.ObjectList<(string Name, string Value)>([("host", url.Authority), .. signed.Headers], header =>
            {
                json.Member("key"u8, header.Name == "authorization" ? "Authorization" : header.Name);
                json.Member("value"u8, header.Value);
            });
        }));
    }
}
