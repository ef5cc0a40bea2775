using System.Security.Cryptography.X509Certificates;
using Praetor.Api.Jwt;
using Praetor.Runtime.Outbound;

namespace Praetor.Api.AuthMethods;

/// <summary>The requests of a login. Every failure is a <see cref="AuthRefusedException"/>.</summary>
internal static class LoginHttp
{
    /// <summary>Starts the time limit of one login.</summary>
    public static BoundedHttp Start(TimeProvider time, X509Certificate2Collection? authorities, CancellationToken cancellation) =>
        new(time, authorities, static message => new AuthRefusedException(message), cancellation);

    /// <summary>Parses the URL of a server in the settings.</summary>
    public static Uri Url(string name, string text) =>
        BoundedHttp.Url(text) ?? throw new AuthRefusedException($"{name} is not a URL that begins with https:// or http://");
}
