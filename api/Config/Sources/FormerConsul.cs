using System.Text;
using Praetor.Api.Config.Schema;
using Praetor.Storage;

namespace Praetor.Api.Config.Sources;

/// <summary>
/// Gives keys the meaning that they had to the Consul from which this host moves, or has moved. Before 1.14 there was no
/// <c>ports.grpc_tls</c>, and other keys decided whether <c>ports.grpc</c> spoke TLS.
/// </summary>
internal static class FormerConsul
{
    /// <summary>True if the meaning of these keys depends on Consul's version.</summary>
    public static bool Matters(ConfigValue keys) =>
        keys.Text("data_dir").Length > 0 && keys.FindPath("ports.grpc")?.AsNumber > 0 && keys.FindPath("ports.grpc_tls") is null;

    /// <summary>True if that version is needed, and not stored.</summary>
    public static bool IsMissing(ConfigValue keys) => Matters(keys) && Stored(keys) is null;

    /// <summary>Stores the version for all later loads. Returns null or the error.</summary>
    public static string? Store(ConfigValue keys, Version version)
    {
        try
        {
            if (Stored(keys) != version)
                DurableFile.Replace(PathOf(keys), Encoding.ASCII.GetBytes(version.ToString()));
            return null;
        }
        catch (Exception unwritten) when (unwritten is IOException or UnauthorizedAccessException)
        {
            return unwritten.Message;
        }
    }

    /// <summary>Rewrites merged keys into those that say the same today.</summary>
    public static void Translate(ConfigValue keys, ConfigWarnings warnings)
    {
        if (!Matters(keys) || Stored(keys) is not { Major: 1, Minor: < 14 } version)
            return;
        bool IsOn(string path) => keys.FindPath(path)?.AsBool == true;
        ConfigValue? file = keys.FindPath("tls.grpc.cert_file") ?? keys.FindPath("tls.defaults.cert_file");
        bool usesReceived = IsOn("auto_encrypt.tls") && (version < new Version(1, 13, 2) || IsOn("tls.grpc.use_auto_cert"));
        if ((file?.AsString.Length > 0 || usesReceived) && (version.Minor == 13 || keys.FindPath("ports.https")?.AsNumber > 0))
        {
            keys.SetPath("ports.grpc_tls", keys.FindPath("ports.grpc")!);
            keys.SetPath("ports.grpc", ConfigValue.Of(-1L));
            keys.SetPath("tls.grpc.use_auto_cert", ConfigValue.Of(usesReceived));
            if (keys.FindPath("addresses.grpc") is { } address)
                keys.SetPath("addresses.grpc_tls", address);
            warnings.Advise($"ports.grpc speaks TLS, as it did with Consul {version}. After the move, rename grpc to grpc_tls in ports"
                + $" and addresses{(usesReceived ? ", and set tls.grpc.use_auto_cert" : "")}");
        }
        else if (file is not null)
        {
            keys.SetPath("ports.grpc_tls", ConfigValue.Of(-1L));
            warnings.Advise($"ports.grpc speaks plain text, as it did with Consul {version}. After the move, set ports.grpc_tls to -1");
        }
    }

    private static string PathOf(ConfigValue keys) => Path.Join(keys.Text("data_dir"), OwnDirectory.OfMove, "consul-version");

    private static Version? Stored(ConfigValue keys) =>
        GoFile.TryReadText(PathOf(keys), out var text) is null && Version.TryParse(text, out Version? version) ? version : null;
}
