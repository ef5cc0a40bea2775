using Praetor.Api.Jwt;
using Praetor.Core.Codec;

namespace Praetor.Api.AuthMethods;

/// <summary>An AWS role or user.</summary>
/// <param name="Name">Name.</param>
/// <param name="Arn">ARN without path and session.</param>
internal sealed record AwsPrincipal(string Name, string Arn)
{
    /// <summary>
    /// Parses <c>arn:aws:iam::ACCOUNT:user/PATH/NAME</c>, the same form with <c>role</c>, or <c>arn:aws:sts::ACCOUNT:assumed-role/NAME/SESSION</c>, which gives the role.
    /// </summary>
    /// <exception cref="AuthRefusedException">Not a role or user, for example the root of an account.</exception>
    public static AwsPrincipal Parse(string arn)
    {
        if (arn.Split(':') is not ["arn", { Length: > 0 } partition, "iam" or "sts", _, { Length: > 0 } account, var resource])
            throw new AuthRefusedException($"not the ARN of a role or user: {GoQuote.Quote(arn)}");
        (string kind, string name) = resource.Split('/') switch
        {
            ["assumed-role", var role, _] => ("role", role),
            ["role" or "user", .., var last] parts => (parts[0], last),
            _ => throw new AuthRefusedException($"neither a role nor a user: {GoQuote.Quote(resource.Split('/')[0])}"),
        };
        return name.Length > 0
            ? new AwsPrincipal(name, $"arn:{partition}:iam::{account}:{kind}/{name}")
            : throw new AuthRefusedException($"not the ARN of a role or user: {GoQuote.Quote(arn)}");
    }
}
