using Praetor.Api.Config;
using Praetor.Api.Config.Sources;
using Praetor.Core.Background;

namespace Praetor.Api.Hosting;

/// <summary>
/// auto_reload_config (config 4): reloads when configuration files or certificates change. Create it before the other parts start, so that
/// it detects changes during the start.
/// </summary>
internal sealed class AutoReload(AgentContext context)
{
    /// <summary>Changes within this time cause a single reload.</summary>
    private static readonly TimeSpan s_coalescing = TimeSpan.FromSeconds(1);

    private readonly FileStamps? _atStart = context.Config.AutoReload ? FileStamps.Of(WatchedFiles(context)) : null;

    /// <summary>Loads the configuration, and applies it <see cref="WithoutSecurityChanges"/>. Returns null or the error.</summary>
    public delegate Task<string?> Reload(CancellationToken cancellation);

    /// <summary>Starts to watch the files if configured.</summary>
    public void Start(Reload reload)
    {
        if (_atStart is { } loaded)
            context.Duties.Loop("auto reload", cancellation => WatchFilesAsync(loaded, reload, cancellation));
    }

    private async Task WatchFilesAsync(FileStamps loaded, Reload reload, CancellationToken cancellation)
    {
        FileStamps before = loaded;
        while (true)
        {
            await context.Time.Delay(s_coalescing, cancellation).ConfigureAwait(false);
            FileStamps now = FileStamps.Of(WatchedFiles(context));
            bool isStill = now.Equals(before);
            before = now;
            // Wait for files that are still being written.
            if (!isStill || now.Equals(loaded))
                continue;
            loaded = now;
            if (await reload(cancellation).ConfigureAwait(false) is { } error)
                HostLog.AutoReloadFailed(context.Log, error);
        }
    }

    private static IEnumerable<string> WatchedFiles(AgentContext context)
    {
        TlsSettings tls = context.Current.Tls;
        IEnumerable<string> certificates = new[] { tls.InternalRpc, tls.Https, tls.Grpc }.SelectMany(static each => new[] { each.CertFile, each.KeyFile });
        IEnumerable<string> authorities = new[] { tls.InternalRpc, tls.Https, tls.Grpc }.Select(static each => each.CaFile).Where(IsOfPod);
        return context.Setup.ConfigPaths.Concat(certificates.Where(static path => path.Length > 0)).Concat(authorities).Distinct();
    }

    /// <summary>True for a file of a Secret or ConfigMap. Nobody can send a reload when the kubelet has replaced it.</summary>
    private static bool IsOfPod(string path) => path.Length > 0 && Path.Exists(Path.Join(Path.GetDirectoryName(path), "..data"));

    /// <summary>Keeps the current security settings except for the paths of certificates, and logs that (config 4).</summary>
    public static AgentConfig WithoutSecurityChanges(AgentContext context, AgentConfig loaded)
    {
        AgentConfig now = context.Loaded;
        if (ChangesSecurity(now, loaded))
            HostLog.NotAutomatic(context.Log);
        return loaded with
        {
            EncryptVerifyIncoming = now.EncryptVerifyIncoming,
            EncryptVerifyOutgoing = now.EncryptVerifyOutgoing,
            Tls = WithFilesOf(now.Tls, loaded.Tls),
        };
    }

    /// <summary>True if an automatic reload leaves out a change.</summary>
    public static bool ChangesSecurity(AgentConfig now, AgentConfig loaded) =>
        now.EncryptVerifyIncoming != loaded.EncryptVerifyIncoming || now.EncryptVerifyOutgoing != loaded.EncryptVerifyOutgoing
        || !IsSame(WithFilesOf(now.Tls, loaded.Tls), loaded.Tls);

    private static TlsSettings WithFilesOf(TlsSettings now, TlsSettings loaded) => now with
    {
        InternalRpc = WithFilesOf(now.InternalRpc, loaded.InternalRpc),
        Https = WithFilesOf(now.Https, loaded.Https),
        Grpc = WithFilesOf(now.Grpc, loaded.Grpc),
    };

    private static TlsInterfaceSettings WithFilesOf(TlsInterfaceSettings now, TlsInterfaceSettings loaded) =>
        now with { CertFile = loaded.CertFile, KeyFile = loaded.KeyFile };

    private static bool IsSame(TlsSettings one, TlsSettings other) =>
        one.VerifyServerHostname == other.VerifyServerHostname
        && IsSame(one.InternalRpc, other.InternalRpc) && IsSame(one.Https, other.Https) && IsSame(one.Grpc, other.Grpc);

    private static bool IsSame(TlsInterfaceSettings one, TlsInterfaceSettings other) =>
        one.CipherSuites.SequenceEqual(other.CipherSuites) && one with { CipherSuites = other.CipherSuites } == other;
}
