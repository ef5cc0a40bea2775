using System.CommandLine;
using Praetor.Api.Cli.Flags;
using Praetor.Api.Integrations.CloudCredentials;
using Praetor.Core;
using Praetor.Core.Json;

namespace Praetor.Api.Cli.Commands.Acl.Logins;

/// <summary>
/// The flags of login for the type aws-iam, and the credentials that they make: a signed request that asks AWS who signed it (acl 5.5). The server sends it and learns that from AWS.
/// </summary>
internal sealed class AwsLoginFlags
{
    private const string IamVersion = "2010-05-08";

    private readonly BoolFlag _isAsked = new("aws-auto-bearer-token", "Logs in with the AWS identity of this machine or user, for the type aws-iam. The default value is false.");
    private readonly BoolFlag _hasEntity = new("aws-include-entity", "Lets the server read the IAM role or user, whose tags binding rules can then use. The default value is false.");
    private readonly StringFlag _endpoint = new("aws-sts-endpoint", "URL of the AWS security token service. The default is that of the region.");
    private readonly StringFlag _iamEndpoint = new("aws-iam-endpoint", "URL of AWS IAM, for -aws-include-entity.");
    private readonly StringFlag _region = new("aws-region",
        "AWS region. The default is that of the environment, then of the profile, then of the machine.");
    private readonly StringFlag _serverId = new("aws-server-id-header-value", "ServerIDHeaderValue of the auth method: the login is then good for no other servers.");
    private readonly StringFlag _keyId = new("aws-access-key-id",
        "Id of an AWS access key. The default is where AWS keeps it: environment, web identity, profile, container or machine.");
    private readonly StringFlag _secret = new("aws-secret-access-key", "Secret of the access key.");
    private readonly StringFlag _session = new("aws-session-token", "Session token of a temporary access key.");

    /// <summary>All of them, to declare on the command.</summary>
    public IEnumerable<CliFlag> All => [_isAsked, .. Details];

    /// <summary>The flags that say how the token is made.</summary>
    public CliFlag[] Details => [_hasEntity, _endpoint, _iamEndpoint, _region, _serverId, _keyId, _secret, _session];

    /// <summary>Whether the login is with an AWS identity.</summary>
    public bool IsAsked(ParseResult flags) => _isAsked.Get(flags);

    /// <summary>Makes the credentials.</summary>
    public async Task<string> MakeTokenAsync(AclCall call)
    {
        call.Line.NoEffect(!_hasEntity.Get(call.Flags), " without -aws-include-entity", _iamEndpoint);
        var client = new CloudClient(call.Io.Time, call.Io.Environment, File.ReadAllBytesAsync);
        try
        {
            return await CloudClient.GuardAsync(() => MakeTokenAsync(call, client)).ConfigureAwait(false);
        }
        catch (IOException failed)
        {
            throw new CliFailure($"Error generating the AWS bearer token: {failed.Message}");
        }
    }

    private async Task<string> MakeTokenAsync(AclCall call, CloudClient client)
    {
        var aws = new AwsSession(client)
        {
            Key = AwsCredentials.Of(_keyId.Get(call.Flags), _secret.Get(call.Flags), _session.Get(call.Flags)),
            StsEndpoint = _endpoint.Get(call.Flags),
        };
        string region = _region.Get(call.Flags);
        if (region.Length == 0)
            region = await aws.ConfiguredRegionAsync(call.Cancellation).ConfigureAwait(false);
        if (region.Length == 0)
            region = await aws.MachineRegionAsync(call.Cancellation).ConfigureAwait(false);
        AwsCredentials key = await aws.CredentialsAsync(region, call.Cancellation).ConfigureAwait(false);
        AwsPost AskWho(Uri sts, (string, string)[] more) =>
            AwsSignature.Sign(sts, AwsSignature.GetCallerIdentity, key, region, "sts", client.Time.GetUtcNow(), more);

        (string, string)[] serverId = _serverId.Get(call.Flags) is { Length: > 0 } id ? [("x-consul-iam-serverid", id)] : [];
        (string, string)[] entity = [];
        if (_hasEntity.Get(call.Flags))
        {
            using HttpRequestMessage who = AskWho(aws.EndpointOf("sts", region, aws.StsEndpoint), []).ToMessage();
            var answer = XmlTree.Parse(await client.SendAsync(who, tls: null, call.Cancellation).ConfigureAwait(false));
            string form = EntityQuestion(answer.All("GetCallerIdentityResult").FirstOrDefault()?.Text("Arn") ?? "");
            var partition = AwsPartition.Of(region);
            Uri iam = aws.EndpointOf("iam", region, Texts.FirstOf(_iamEndpoint.Get(call.Flags), partition.IamUrl.AbsoluteUri));
            AwsPost what = AwsSignature.Sign(iam, form, key, partition.IamRegion, "iam", client.Time.GetUtcNow(), serverId);
            entity =
            [
                ("x-consul-iam-getentity-body", form), ("x-consul-iam-getentity-headers", what.HeadersJson()),
                ("x-consul-iam-getentity-method", "POST"), ("x-consul-iam-getentity-url", iam.AbsoluteUri),
            ];
        }

        // The server sends this request, so an endpoint in this machine's environment does not count.
        Uri url = aws.EndpointOf("sts", region, Texts.FirstOf(aws.StsEndpoint, AwsPartition.UrlOf("sts", region)));
        AwsPost request = AskWho(url, [.. entity, .. serverId]);
        return CompactJson.ObjectOf(request.WriteLoginMembers);
    }

    /// <summary>The request to IAM for the role or user with an ARN such as <c>arn:aws:sts::1234:assumed-role/web/i-0a1b</c>.</summary>
    private static string EntityQuestion(string arn) => arn.Split(':', 6) is [.., var resource] ? resource.Split('/') switch
    {
        ["assumed-role", var role, ..] => $"Action=GetRole&RoleName={Uri.EscapeDataString(role)}&Version={IamVersion}",
        ["role", .., var role] => $"Action=GetRole&RoleName={Uri.EscapeDataString(role)}&Version={IamVersion}",
        ["user", .., var user] => $"Action=GetUser&UserName={Uri.EscapeDataString(user)}&Version={IamVersion}",
        _ => throw new IOException($"{arn} is neither an IAM role nor an IAM user"),
    } : "";
}
