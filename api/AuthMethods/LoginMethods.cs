using System.Collections.Concurrent;
using System.Text;
using Praetor.Api.Integrations.CloudCredentials;
using Praetor.Api.Jwt;
using Praetor.Core.State.Acl;

namespace Praetor.Api.AuthMethods;

/// <summary>Result of a login.</summary>
/// <param name="Fields">Verified fields for the binding rules; null if the login is refused.</param>
/// <param name="Refusal">Error text for the client (acl 5.5).</param>
public sealed record LoginAnswer(LoginFields? Fields, string Refusal);

/// <summary>What a login with unverified claims would have.</summary>
/// <param name="Fields">Its fields; null if the claims have none.</param>
/// <param name="Refusal">Why the login would be refused all the same; empty if nothing is wrong with the claims.</param>
public sealed record LoginEstimate(LoginFields? Fields, string Refusal);

/// <summary>
/// Verifies logins with tokens of other systems (acl 5.5). Caches auth methods by type and settings, so a changed method gets a new object. Thread-safe.
/// </summary>
public sealed class LoginMethods(TimeProvider time)
{
    /// <summary>Maximum number of cached methods. The cache is cleared when it is full.</summary>
    private const int MaxMethods = 256;

    /// <summary>The same for the length of all their settings.</summary>
    private const int MaxSettingsLength = 8 * 1024 * 1024;

    private readonly ConcurrentDictionary<(string Type, string ConfigJson), ILoginMethod> _methods = [];

    /// <summary>The variables and files of this server's pod.</summary>
    internal CloudClient Machine { get; init; } = new(time);

    /// <summary>Returns why a type is refused, or null. <c>oidc</c> is not supported.</summary>
    public static string? TypeRefusal(string type) => type is "aws-iam" or "jwt" or "kubernetes" ? null : "Type should be one of: [aws-iam jwt kubernetes]";

    /// <summary>Checks type and settings before an auth method is written. Returns the refusal, or null. Contacts the servers that publish keys.</summary>
    public async Task<string?> RefusalAsync(string type, string configJson)
    {
        try
        {
            ILoginMethod method = Create(type, configJson);
            await method.CheckAsync().ConfigureAwait(false);
            Keep(type, configJson, method);
            return null;
        }
        catch (AuthRefusedException refused)
        {
            return $"Invalid Auth Method: {refused.Message}";
        }
    }

    /// <summary>Returns a login with all fields that the method can have, for the validation of binding rules.</summary>
    public LoginFields ExampleOf(string type, string configJson)
    {
        try
        {
            return Find(type, configJson).Example;
        }
        catch (AuthRefusedException)
        {
            return new LoginFields(type);
        }
    }

    /// <summary>Verifies a bearer token.</summary>
    /// <exception cref="OperationCanceledException">The client has disconnected.</exception>
    public async Task<LoginAnswer> LoginAsync(string type, string configJson, string bearerToken, CancellationToken cancellation)
    {
        try
        {
            return new LoginAnswer(await Find(type, configJson).LoginAsync(bearerToken, cancellation).ConfigureAwait(false), "");
        }
        catch (AuthRefusedException refused)
        {
            return new LoginAnswer(null, refused.Message);
        }
    }

    /// <summary>Returns what a login with these claims would have (ui 4.11). Contacts no server.</summary>
    /// <param name="type">Type of the auth method.</param>
    /// <param name="configJson">Its settings.</param>
    /// <param name="claimsJson">A JSON object.</param>
    public LoginEstimate Estimate(string type, string configJson, string claimsJson)
    {
        try
        {
            return Find(type, configJson).Estimate(SignedToken.Claims(Encoding.UTF8.GetBytes(claimsJson)));
        }
        catch (AuthRefusedException refused)
        {
            return new LoginEstimate(null, refused.Message);
        }
    }

    /// <summary>Returns a method whose tokens end with their pods; null for all others.</summary>
    internal KubernetesMethod? EndingWithPods(string type, string configJson)
    {
        try
        {
            return type == "kubernetes" && Find(type, configJson) is KubernetesMethod { EndsWithPod: true } method ? method : null;
        }
        catch (AuthRefusedException)
        {
            return null;
        }
    }

    private ILoginMethod Find(string type, string configJson)
    {
        if (_methods.TryGetValue((type, configJson), out ILoginMethod? known))
            return known;
        ILoginMethod made = Create(type, configJson);
        Keep(type, configJson, made);
        return made;
    }

    private void Keep(string type, string configJson, ILoginMethod method)
    {
        if (_methods.Count >= MaxMethods || _methods.Keys.Sum(static known => known.ConfigJson.Length) > MaxSettingsLength)
            _methods.Clear();
        _methods[(type, configJson)] = method;
    }

    private ILoginMethod Create(string type, string configJson)
    {
        var settings = new MethodSettings(configJson);
        return type switch
        {
            "aws-iam" => new AwsIamMethod(settings, time),
            "jwt" => new JwtMethod(settings, time),
            "kubernetes" => new KubernetesMethod(settings, Machine),
            _ => throw new AuthRefusedException(TypeRefusal(type)!),
        };
    }
}
