using System.Text.Json;
using Praetor.Api.Client;
using Praetor.Core;

namespace Praetor.Api.Integrations.CloudCredentials;

/// <summary>A key of AWS. A class and no record: a record would show its secret.</summary>
internal sealed class AwsCredentials(string accessKeyId, string secretAccessKey, string sessionToken)
{
    /// <summary>The key's id.</summary>
    public string AccessKeyId => accessKeyId;

    /// <summary>The secret that signs.</summary>
    public string SecretAccessKey => secretAccessKey;

    /// <summary>Goes with temporary keys; else empty.</summary>
    public string SessionToken => sessionToken;

    /// <summary>The key; null if its id or secret is missing.</summary>
    public static AwsCredentials? Of(string? id, string? secret, string? token) =>
        id is { Length: > 0 } && secret is { Length: > 0 } ? new AwsCredentials(id, secret, token ?? "") : null;

    /// <summary>The key in the environment, or null.</summary>
    public static AwsCredentials? FromEnvironment(CloudClient client) =>
        Of(client.Variable("AWS_ACCESS_KEY_ID"), client.Variable("AWS_SECRET_ACCESS_KEY"), client.Variable("AWS_SESSION_TOKEN"));

    /// <summary>The key in the answer of a metadata service or a command, which <paramref name="source"/> names in errors.</summary>
    public static AwsCredentials FromJson(JsonElement json, string source) =>
        Of(json.Text(nameof(AccessKeyId)), json.Text(nameof(SecretAccessKey)),
            Texts.FirstOf(json.Text("Token"), json.Text(nameof(SessionToken))))
        ?? throw new IOException($"{source} gave no access key");
}
