using Praetor.Transport.Tls;

namespace Praetor.Tests.Transport;

/// <summary>TLS settings described by words. Dispose removes the files.</summary>
internal sealed class TlsFiles : IDisposable
{
    public Certificates Ca { get; } = new();

    public Certificates OtherCa { get; } = new("Other CA");

    /// <summary>
    /// Settings from words: the CA ("ca", "other-ca"), the certificate ("server", "client", "other") and the verifications. No words: no
    /// TLS.
    /// </summary>
    public TlsContext? ContextOf(string words, string file)
    {
        if (words.Length == 0)
            return null;
        string[] has = words.Split(' ');
        var settings = new TlsSettings
        {
            CaFile = has.Contains("ca") ? Ca.CaFile : has.Contains("other-ca") ? OtherCa.CaFile : "",
            VerifyIncoming = has.Contains("incoming"),
            VerifyOutgoing = has.Contains("outgoing"),
            VerifyServerHostname = has.Contains("hostname"),
            MinVersion = has.Contains("1.3") ? "TLSv1_3" : "TLSv1_2",
        };
        (string cert, string key) = has.Contains("server") ? Ca.Issue("server.dc1.consul", file)
            : has.Contains("client") ? Ca.Issue("client.dc1.consul", file)
            : has.Contains("other") ? OtherCa.Issue("server.dc1.consul", file)
            : ("", "");
        return TlsContext.Load(settings with { CertFile = cert, KeyFile = key });
    }

    public void Dispose()
    {
        Ca.Dispose();
        OtherCa.Dispose();
    }
}
