using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Core.Mesh.Identities;
using Praetor.Core.State;
using Praetor.Core.State.Mesh;
using Praetor.Runtime.Mesh;
using Praetor.Runtime.Server;

namespace Praetor.Tests.Support;

/// <summary>The certificate authority over a server in this process.</summary>
public sealed class TestAuthority : IDisposable
{
    private readonly ServerRuntime _server;
    private readonly SerialNumbers _serials;
    private readonly BuiltInAuthority _builtIn;

    /// <summary>Creates it; nothing is set up yet.</summary>
    public TestAuthority(ServerRuntime server, TimeProvider time)
    {
        _server = server;
        _serials = new SerialNumbers(server);
        _builtIn = new BuiltInAuthority(_serials, time);
        var providers = new Dictionary<string, IAuthorityProvider> { ["consul"] = _builtIn };
        Providers = providers;
        Control = new AuthorityControl(server, providers, time, NullLogger.Instance);
        Issuer = new CertificateIssuer(() => server.Root, "dc1", providers, time);
    }

    /// <summary>The providers by name. A test may add one.</summary>
    public Dictionary<string, IAuthorityProvider> Providers { get; }

    /// <summary>Changes it.</summary>
    public AuthorityControl Control { get; }

    /// <summary>Signs.</summary>
    public CertificateIssuer Issuer { get; }

    /// <summary>The state.</summary>
    public CertificateAuthority Now => _server.Root.CertificateAuthority;

    /// <summary>Sets it up as a leader does.</summary>
    public async Task StartAsync()
    {
        await _server.ProposeAsync(new SetFeatureLevel(FeatureLevel.Floor).Encode(), CancellationToken.None);
        await ConfigureAsync(Encoding.UTF8.GetString(AuthoritySettings.FromFile(null)));
    }

    /// <summary>Puts settings into force.</summary>
    public Task ConfigureAsync(string settings, string provider = "consul", bool force = false) =>
        Control.ConfigureAsync(_ => new AuthorityConfiguration(provider, Encoding.UTF8.GetBytes(settings), force), "", CancellationToken.None);

    /// <summary>The URI of a service of this mesh.</summary>
    public string UriOf(string service) => SpiffeId.OfService(Now.TrustDomain, "dc1", service).ToString();

    /// <summary>A request for a certificate with these names, in DER.</summary>
    public static byte[] Csr(string? uri, params string[] names) => Csr(uri, static _ => { }, names);

    /// <summary>A request for a certificate with these and other names, in DER.</summary>
    public static byte[] Csr(string? uri, Action<SubjectAlternativeNameBuilder> add, params string[] names)
    {
        using ECDsa key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("", key, HashAlgorithmName.SHA256);
        var alternatives = new SubjectAlternativeNameBuilder();
        if (uri is not null)
            alternatives.AddUri(new Uri(uri));
        foreach (string name in names)
        {
            if (IPAddress.TryParse(name, out IPAddress? address))
                alternatives.AddIpAddress(address);
            else
                alternatives.AddDnsName(name);
        }

        add(alternatives);
        request.CertificateExtensions.Add(alternatives.Build());
        return request.CreateSigningRequest();
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        Control.Dispose();
        _builtIn.Dispose();
        _serials.Dispose();
    }
}
