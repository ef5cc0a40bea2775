using System.Security.Cryptography;
using System.Text;
using Praetor.Api.Config;
using Praetor.Api.Config.Schema;
using Praetor.Api.Config.Sources;
using Praetor.Runtime.Enrollment;
using Praetor.Storage;

namespace Praetor.Api.Hosting.Enrollment;

/// <summary>What a client agent has from the servers, as in <see cref="EnrollmentAnswer"/>. auto_config keeps it in a file. Secret.</summary>
internal sealed record Credentials(AgentCertificate Certificate, string Authorities, bool VerifyServerHostname, ConfigValue Settings, string Token)
{
    /// <summary>Combines an answer with the key of its request.</summary>
    /// <exception cref="InvalidDataException">The settings are malformed.</exception>
    /// <exception cref="CryptographicException">The certificate is malformed, or for another key.</exception>
    public static Credentials Of(EnrollmentAnswer answer, string privateKey) => JsonConfigText.Parse(answer.Settings, out ConfigValue settings) is null
        ? new Credentials(new AgentCertificate(answer.Chain, privateKey), answer.Authorities, answer.VerifyServerHostname, settings, answer.Token)
        : throw new InvalidDataException("the settings in the answer are malformed");

    /// <summary>Reads the file.</summary>
    /// <exception cref="InvalidDataException">It is damaged, or was made for another node.</exception>
    /// <exception cref="CryptographicException">Its certificate or key is damaged.</exception>
    public static Credentials Load(AgentConfig config)
    {
        if (AutoConfigFile.Read(config.DataDirectory) is not { } saved || saved.Find(AutoConfigFile.Settings) is not { } settings)
            throw new InvalidDataException("it is unreadable or damaged");
        if (settings.Text("node_name") != config.NodeName || settings.Text("datacenter") != config.Datacenter)
            throw new InvalidDataException("it was not made for this node name and datacenter");
        return new Credentials(
            new AgentCertificate(saved.Text("CertPEM"), saved.Text("PrivateKeyPEM")), saved.Text("CAPEM"), saved.Flag("VerifyHostname"), settings, saved.Text("AgentToken"));
    }

    /// <summary>Replaces the file.</summary>
    /// <exception cref="IOException">It cannot be written.</exception>
    public void Save(string dataDirectory)
    {
        var saved = ConfigValue.NewObject();
        saved.Set(AutoConfigFile.Settings, Settings);
        saved.Set("CertPEM", ConfigValue.Of(Certificate.Chain));
        saved.Set("PrivateKeyPEM", ConfigValue.Of(Certificate.PrivateKey));
        saved.Set("CAPEM", ConfigValue.Of(Authorities));
        saved.Set("VerifyHostname", ConfigValue.Of(VerifyServerHostname));
        saved.Set("AgentToken", ConfigValue.Of(Token));
        DurableFile.Replace(AutoConfigFile.PathIn(dataDirectory), Encoding.UTF8.GetBytes(saved.JsonText()));
    }
}
