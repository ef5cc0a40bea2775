using System.Buffers;
using Praetor.Api.Jwt;
using Praetor.Core.Acl;
using Praetor.Core.Codec;
using Praetor.Core.State.Acl;

namespace Praetor.Api.AuthMethods;

/// <summary>Verifies the JSON Web Tokens that client agents present for auto_config (datacenters 7). Thread-safe.</summary>
/// <param name="settingsJson">Settings of an auth method of type jwt.</param>
/// <param name="assertions">Selectors that all must match.</param>
/// <param name="time">Clock.</param>
internal sealed class IntroTokens(string settingsJson, IReadOnlyList<string> assertions, TimeProvider time)
{
    private const int MaxNodeCharacters = 256;

    /// <summary>The caller's node name becomes part of the assertions, so it must not contain their syntax.</summary>
    private static readonly SearchValues<char> s_ofNodes = SearchValues.Create("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.");

    private readonly JwtMethod _method = new(new MethodSettings(settingsJson), time);

    /// <summary>Returns why the settings are invalid, or null. Contacts no server.</summary>
    public static string? Refusal(string settingsJson, IReadOnlyList<string> assertions)
    {
        try
        {
            LoginFields example = new JwtMethod(new MethodSettings(settingsJson), TimeProvider.System).Example;
            foreach (string assertion in assertions)
            {
                string filled = Fill(assertion, "fake");
                if ((filled.Contains("${", StringComparison.Ordinal) ? "the variables are ${node}, ${segment} and ${partition}" : LoginGrants.SelectorRefusal(filled, example)) is { } wrong)
                    return $"auto_config.authorization.static.claim_assertion {GoQuote.Quote(assertion)} is invalid: {wrong}";
            }

            return null;
        }
        catch (AuthRefusedException refused)
        {
            return $"auto_config.authorization.static has invalid configuration: {refused.Message}";
        }
    }

    /// <summary>Completes if the token entitles its holder to the node name.</summary>
    /// <exception cref="PermissionDeniedException">It does not.</exception>
    public async Task VerifyAsync(string token, string node, CancellationToken cancellation)
    {
        if (node.Length is 0 or > MaxNodeCharacters || node.AsSpan().ContainsAnyExcept(s_ofNodes))
            throw new PermissionDeniedException($"Invalid request field. node = `{node}`");
        try
        {
            LoginFields claims = await _method.LoginAsync(token, cancellation).ConfigureAwait(false);
            if (!assertions.All(assertion => LoginGrants.Matches(Fill(assertion, node), claims)))
                throw new PermissionDeniedException("Permission denied: Failed JWT claim assertion");
        }
        catch (AuthRefusedException refused)
        {
            throw new PermissionDeniedException($"Permission denied: Failed JWT authorization: {refused.Message}");
        }
    }

    private static string Fill(string assertion, string node) =>
        assertion.Replace("${segment}", "", StringComparison.Ordinal).Replace("${partition}", "default", StringComparison.Ordinal).Replace("${node}", node, StringComparison.Ordinal);
}
