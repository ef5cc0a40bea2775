using Praetor.Core.Mesh.Identities;

namespace Praetor.Api.Integrations.Vault;

/// <summary>Where Vault is and how to log in. Equal settings share connections and tokens. Its text contains no secret.</summary>
internal sealed record VaultAccess
{
    /// <summary>Reads the settings of the certificate authority.</summary>
    public VaultAccess(AuthoritySettings settings)
    {
        Address = settings.Address.TrimEnd('/');
        Token = settings.Token;
        (LoginType, LoginMount, LoginParameters) = settings.Login is { } login ? (login.Type, login.MountPath, login.Parameters ?? "{}") : ("", "", "");
        Namespace = settings.Namespace;
        (CaFile, CaPath, CertFile, KeyFile) = (settings.CaFile, settings.CaPath, settings.CertFile, settings.KeyFile);
        (ServerName, SkipsVerification) = (settings.TlsServerName, settings.TlsSkipVerify);
    }

    /// <summary>URL of the server.</summary>
    public string Address { get; }

    /// <summary>Token; empty to log in. Secret.</summary>
    public string Token { get; }

    /// <summary>Type of the auth method.</summary>
    public string LoginType { get; }

    /// <summary>Path of the auth method; empty for its type.</summary>
    public string LoginMount { get; }

    /// <summary>What the auth method needs, as JSON. Secret.</summary>
    public string LoginParameters { get; }

    /// <summary>Namespace of the login.</summary>
    public string Namespace { get; }

    /// <summary>File with trusted authorities.</summary>
    public string CaFile { get; }

    /// <summary>Such a file, or a folder of them with its subfolders.</summary>
    public string CaPath { get; }

    /// <summary>File with a client certificate.</summary>
    public string CertFile { get; }

    /// <summary>File with its key.</summary>
    public string KeyFile { get; }

    /// <summary>Name in Vault's certificate; empty for the name in the URL.</summary>
    public string ServerName { get; }

    /// <summary>True if Vault's certificate is not verified.</summary>
    public bool SkipsVerification { get; }

    /// <summary>True if both send their secrets to the same server, and verify it in the same way.</summary>
    public bool HasReceiverOf(VaultAccess other) => Address == other.Address && ServerName == other.ServerName
        && SkipsVerification == other.SkipsVerification && CaFile == other.CaFile && CaPath == other.CaPath;

    /// <summary>True if both log in alike.</summary>
    public bool HasLoginOf(VaultAccess other) =>
        LoginType == other.LoginType && LoginMount == other.LoginMount && LoginParameters == other.LoginParameters;

    /// <inheritdoc/>
    public override string ToString() => Address;
}
