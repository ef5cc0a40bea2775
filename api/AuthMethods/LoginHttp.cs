using System.Security.Cryptography.X509Certificates;
using Praetor.Runtime.Outbound;

namespace Praetor.Api.AuthMethods;

/// <summary>The requests of a login. Every failure is a <see cref="LoginRefusedException"/>.</summary>
internal static class LoginHttp
{
    /// <summary>Starts the time limit of one login.</summary>
    public static BoundedHttp Start(TimeProvider time, X509Certificate2Collection? authorities, CancellationToken cancellation) =>
        new(time, authorities, static message => new LoginRefusedException(message), cancellation);

    /// <summary>Parses the URL of a server in the settings.</summary>
    public static Uri Url(string name, string text) =>
        BoundedHttp.Url(text) ?? throw new LoginRefusedException($"{name} is not a URL that begins with https:// or http://");
}
