using System.Text.Json;
using Praetor.Api.Jwt;
using Praetor.Core.State.Acl;

namespace Praetor.Api.AuthMethods;

/// <summary>An auth method with its settings. Thread-safe.</summary>
internal interface ILoginMethod
{
    /// <summary>A login with all possible fields, for the validation of binding rules.</summary>
    LoginFields Example { get; }

    /// <summary>Contacts the servers in the settings, when an auth method is written (acl 5.5).</summary>
    /// <exception cref="AuthRefusedException">A server cannot be used.</exception>
    Task CheckAsync();

    /// <summary>Verifies a token and returns the fields of the login.</summary>
    /// <exception cref="AuthRefusedException">The token is not valid.</exception>
    Task<LoginFields> LoginAsync(string token, CancellationToken cancellation);

    /// <summary>Returns what a login with these claims would have. They are not verified, so the result explains binding rules and never gives a token.</summary>
    /// <param name="claims">Claims of a token; for <c>aws-iam</c> the answer of <c>aws sts get-caller-identity</c>, with <c>Path</c> and <c>Tags</c> as IAM tells them.</param>
    /// <exception cref="AuthRefusedException">The claims have no fields.</exception>
    LoginEstimate Estimate(JsonElement? claims);
}
