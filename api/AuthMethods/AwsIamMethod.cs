using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using System.Xml;
using Praetor.Api.Client;
using Praetor.Api.Integrations.CloudCredentials;
using Praetor.Api.Jwt;
using Praetor.Core;
using Praetor.Core.Codec;
using Praetor.Core.State.Acl;
using Praetor.Runtime.Outbound;

namespace Praetor.Api.AuthMethods;

/// <summary>
/// Logins with the identity of an AWS role or user (acl 5.5). The client signs a GetCallerIdentity request, and this server sends it to AWS, which returns the identity. The secret
/// key stays with the client, and the server needs none.
/// </summary>
internal sealed partial class AwsIamMethod : ILoginMethod
{
    private const long MostRetries = 10;

    private static readonly Backoff s_backoff = new(TimeSpan.FromMilliseconds(500), BoundedHttp.Limit);

    private readonly TimeProvider _time;
    private readonly string[] _arns;
    private readonly bool _hasDetails;
    private readonly string[] _tags;
    private readonly string _serverId;
    private readonly long _retries;
    private readonly string _iamEndpoint;
    private readonly string _stsEndpoint;
    private readonly string[] _allowedHeaders;

    public AwsIamMethod(MethodSettings settings, TimeProvider time)
    {
        _time = time;
        _arns = settings.Texts("BoundIAMPrincipalARNs");
        _hasDetails = settings.Flag("EnableIAMEntityDetails");
        _tags = settings.Texts("IAMEntityTags");
        _serverId = settings.Text("ServerIDHeaderValue");
        _retries = Math.Clamp(settings.Number("MaxRetries"), 0, MostRetries);
        _iamEndpoint = settings.Text("IAMEndpoint");
        _stsEndpoint = settings.Text("STSEndpoint");
        _allowedHeaders = settings.Texts("AllowedSTSHeaderValues");
        settings.ThrowIfWrong();

        if (_arns.Length == 0)
            throw new AuthRefusedException("BoundIAMPrincipalARNs: name at least one principal");
        foreach (string arn in _arns)
        {
            if (arn.Contains('*', StringComparison.Ordinal) && !_hasDetails)
                throw new AuthRefusedException("BoundIAMPrincipalARNs: a pattern with '*' needs EnableIAMEntityDetails");
            if (arn.IndexOf('*', StringComparison.Ordinal) is >= 0 and var star && star != arn.Length - 1)
                throw new AuthRefusedException("BoundIAMPrincipalARNs: '*' may stand once, at the end");
            if (arn.Split(':', 6) is not ["arn", _, "iam" or "sts", _, _, _])
                throw new AuthRefusedException($"BoundIAMPrincipalARNs: not the ARN of a principal: {GoQuote.Quote(arn)}");
        }

        if (_tags.Length > 0 && !_hasDetails)
            throw new AuthRefusedException("IAMEntityTags needs EnableIAMEntityDetails");
        if (_stsEndpoint.Length > 0)
            LoginHttp.Url("STSEndpoint", _stsEndpoint);
        if (_iamEndpoint.Length > 0)
            LoginHttp.Url("IAMEndpoint", _iamEndpoint);
    }

    /// <inheritdoc/>
    public LoginFields Example => Fields("fake", "fake", "fake", "fake", static _ => "fake");

    /// <inheritdoc/>
    public Task CheckAsync() => Task.CompletedTask;

    /// <inheritdoc/>
    public async Task<LoginFields> LoginAsync(string token, CancellationToken cancellation)
    {
        AwsRequest request = AwsRequest.GetCallerIdentity(token, _stsEndpoint, _allowedHeaders);
        AwsRequest? details = _hasDetails ? request.GetEntity(_iamEndpoint) : null;
        if (_serverId.Length > 0)
        {
            request.ThrowIfNotFor(_serverId);
            details?.ThrowIfNotFor(_serverId);
        }

        using BoundedHttp http = LoginHttp.Start(_time, authorities: null, cancellation);
        if ((await SendAsync(http, request).ConfigureAwait(false)).All("GetCallerIdentityResult").ToArray() is not [var caller])
            throw new AuthRefusedException("STS gave an answer without an identity");
        AwsPrincipal principal = AwsPrincipal.Parse(caller.Text("Arn") ?? "");
        string id = IdOf(caller.Text("UserId") ?? "");
        string account = caller.Text("Account") ?? "";
        if (details is null)
        {
            ThrowIfNotBound(principal.Arn);
            return Fields(principal.Name, id, account, "", static _ => "");
        }

        XmlTree answer = await SendAsync(http, details).ConfigureAwait(false);
        if (answer.All("GetRoleResult", "Role").Concat(answer.All("GetUserResult", "User")).ToArray() is not [var entity])
            throw new AuthRefusedException("IAM gave an answer without a role or user");
        // Only the first answer identifies the signer. The second one must be for the same principal.
        if (id.Length == 0 || (entity.Text("RoleId") ?? entity.Text("UserId")) != id)
            throw new AuthRefusedException("STS and IAM name different principals");
        ThrowIfNotBound(entity.Text("Arn") ?? "");
        ILookup<string, string> tags = entity.All("Tags", "member").ToLookup(static tag => tag.Text("Key") ?? "", static tag => tag.Text("Value") ?? "");
        return Fields(principal.Name, id, account, entity.Text("Path") ?? "", name => tags[name].FirstOrDefault(""));
    }

    /// <inheritdoc/>
    /// <remarks>The names of principals are compared at a login only: some of them depend on what IAM knows.</remarks>
    public LoginEstimate Estimate(JsonElement? claims)
    {
        AwsPrincipal principal = AwsPrincipal.Parse(claims.Member("Arn").Text());
        ILookup<string, string> tags = (claims.Member("Tags") is { ValueKind: JsonValueKind.Array } list ? list.EnumerateArray().Select(static tag => (JsonElement?)tag) : [])
            .ToLookup(static tag => tag.Member("Key").Text(), static tag => tag.Member("Value").Text());
        return new LoginEstimate(Fields(principal.Name, IdOf(claims.Member("UserId").Text()), claims.Member("Account").Text(), claims.Member("Path").Text(), name => tags[name].FirstOrDefault("")), "");
    }

    /// <summary>The id of a role is followed by the session.</summary>
    private static string IdOf(string userId) => userId.Split(':')[0];

    private LoginFields Fields(string name, string id, string account, string path, Func<string, string> tag)
    {
        var values = new Dictionary<string, string> { ["entity_name"] = name, ["entity_id"] = id, ["account_id"] = account };
        if (_hasDetails)
            values["entity_path"] = path;
        return new LoginFields("aws-iam") { Values = values, Tags = _tags.Distinct().ToDictionary(static each => each, tag) };
    }

    private void ThrowIfNotBound(string arn)
    {
        if (!_arns.Any(bound => bound.EndsWith('*') ? arn.StartsWith(bound[..^1], StringComparison.Ordinal) : bound == arn))
            throw new AuthRefusedException($"the auth method does not name the principal {arn}");
    }

    /// <summary>Sends a request. Retries while AWS is busy.</summary>
    private async Task<XmlTree> SendAsync(BoundedHttp http, AwsRequest request)
    {
        for (int attempt = 0; ; attempt++)
        {
            using HttpRequestMessage message = request.ToMessage(_allowedHeaders);
            HttpAnswer answer = await http.SendAsync(message).ConfigureAwait(false);
            string text = Encoding.UTF8.GetString(answer.Body);
            if (answer.Status == 200)
                return Parse(text) ?? throw new AuthRefusedException("AWS gave an answer that is not XML");
            // AWS repeats request headers in its message, including the session token. So the error contains the code only.
            if (attempt >= _retries || answer.Status is not (429 or >= 500))
                throw new AuthRefusedException(string.Create(CultureInfo.InvariantCulture,
                    $"AWS refused the request with status {answer.Status} {ErrorCode().Match(text).Groups["code"].Value}").TrimEnd());
            await http.PauseAsync(s_backoff.After(attempt + 1)).ConfigureAwait(false);
        }
    }

    private static XmlTree? Parse(string xml)
    {
        try
        {
            return XmlTree.Parse(xml);
        }
        catch (XmlException)
        {
            return null;
        }
    }

    [GeneratedRegex("<Code>(?<code>[A-Za-z]{1,64})</Code>")]
    private static partial Regex ErrorCode();
}
