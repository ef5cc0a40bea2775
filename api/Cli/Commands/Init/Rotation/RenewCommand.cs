using System.Globalization;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Praetor.Api.Cli.Commands.Tls;
using Praetor.Api.Cli.Flags;
using static Praetor.Api.Cli.Commands.Init.ClusterFiles;

namespace Praetor.Api.Cli.Commands.Init.Rotation;

/// <summary>tls cert renew (cli 13).</summary>
internal sealed class RenewCommand : CliCommand
{
    private readonly StringFlag _directory;
    private readonly IntFlag _days;

    /// <summary>Declares the flags.</summary>
    public RenewCommand()
    {
        _directory = Declare(Flag("Directory that init has created."));
        _days = Declare(new IntFlag("days", "Days that the certificates are valid. The default is 365."));
    }

    /// <inheritdoc/>
    public override string Usage => "tls cert renew [options]";

    /// <inheritdoc/>
    public override string Description => """
        Gives each server in the directory of init a new key and a new certificate with the same names. Copy the files to
        the servers, which use them within seconds and without a restart. The old certificates stay valid until they expire.
        An adopted directory needs the key of the CA, and knows only the usual names of a server.
        """;

    /// <inheritdoc/>
    public override async Task<int> RunAsync(CliCall call, CancellationToken cancellation)
    {
        (CliIo io, string directory) = (call.Io, Path.TrimEndingDirectorySeparator(_directory.Get(call.Flags)));
        long days = _days.IsSet(call.Flags) ? _days.Get(call.Flags) : AgentAuthority.DefaultAgentDays;
        if (call.Arguments.Count > 0)
            return io.Fail("This command takes no arguments. Name the directory with -dir.");
        if (days < 1)
            return io.Fail("-days must be at least 1");
        try
        {
            string[] folders = Directory.Exists(io.PathOf(Path.Join(directory, Servers)))
                ? Directory.GetDirectories(io.PathOf(Path.Join(directory, Servers)))
                : [];
            Array.Sort(folders, StringComparer.Ordinal);
            return folders.Length > 0
                ? await OutdatedAsync(new(io.PathOf(directory)), io, cancellation) is { } outdated ? io.Fail(outdated)
                    : Renew(io, directory, folders, days)
                : io.Fail($"There is no server in {Path.Join(directory, Servers)}. Name the directory that init has created, with -dir.");
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or FormatException or CryptographicException)
        {
            return io.Fail($"{failure.Message}\nNo file is half written. Remove the cause, and run the command again.");
        }
    }

    /// <summary>Returns a refusal if a server answers with a certificate of a newer CA than the directory's.</summary>
    private static async Task<string?> OutdatedAsync(ClusterDirectory directory, CliIo io, CancellationToken cancellation)
    {
        if (directory.IsOfKubernetes)
            return null;
        if (directory.IsAdopted && directory.Read(AuthorityKey).Length == 0)
        {
            return $"The directory lacks the key of the CA. Put it into {AuthorityKey}, have that CA renew the certificates, "
                + $"or make a new one with: {io.ProgramName} rotate ca";
        }

        List<X509Certificate2> known = [.. directory.Authorities, .. directory.RetiredAuthorities];
        X509Certificate2?[] presented =
            await Task.WhenAll(directory.Servers.Select(server => Pem.FetchAsync(server.Address, ClusterApi.Port, io.Time, cancellation)));
        // While the CA is replaced by hand, the servers have older certificates than the new CA.
        return known.Count > 0
            && presented.Any(each => each?.NotBefore > known[0].NotBefore && !known.Exists(ca => ca.Subject == each.Issuer))
            ? "The servers have certificates of another CA, and agents would refuse those of this directory. Use its newest copy. "
                + $"If that is lost, run: {io.ProgramName} init -adopt"
            : null;
    }

    private static int Renew(CliIo io, string directory, string[] folders, long days)
    {
        string rootFile = io.PathOf(Path.Join(directory, Authority)), keyFile = io.PathOf(Path.Join(directory, AuthorityKey));
        if (File.Exists(io.PathOf(Path.Join(directory, Unfinished, "new-ca.kept"))))
            return io.Fail("The CA is being replaced. Finish that command, which renews the certificates, too.");
        using X509Certificate2 root = CertificateIn(rootFile);
        DateTimeOffset from = TlsFiles.ValidFrom(io.Time), end = root.NotAfter.ToUniversalTime();
        if (end <= io.Time.GetUtcNow())
            return io.Fail($"The CA has ended on {Day(end)}. Replace it first, as the runbook Rotate describes.");
        bool isCut = days > (end - from).TotalDays;
        DateTimeOffset until = isCut ? end : from.AddDays(days);
        var cluster = new ClusterDirectory(io.PathOf(directory));
        string[] renewed;
        try
        {
            using var signer = X509Certificate2.CreateFromPemFile(rootFile, keyFile);
            // All are made before the first is written, so that a damaged file changes nothing.
            renewed = [.. folders.Select(folder => Renewed(signer, ModelOf(cluster, folder, io.Time), from, days))];
        }
        catch (Exception broken) when (broken is CryptographicException or ArgumentException)
        {
            return io.Fail($"{keyFile} cannot sign for {rootFile}: {broken.Message}\nPut back the two files that belong together.");
        }

        for (int i = 0; i < folders.Length; i++)
            Write(Path.Join(folders[i], KeyPair), renewed[i]);
        bool isOfKubernetes = cluster.IsOfKubernetes;
        io.Out.WriteLine($"Renewed until {Day(until)}. {AdviceFor(cluster)}");
        foreach (string folder in folders)
        {
            string file = isOfKubernetes
                ? KubernetesSecrets.WriteTls(io.PathOf(directory), folder)
                : $"{Servers}/{Path.GetFileName(folder)}/{KeyPair}";
            io.Out.WriteLine($"  {Word($"{directory}/{file}")}");
        }

        if (isCut)
            io.Error.WriteLine($"The CA itself ends on that day. Replace it before{(isOfKubernetes ? "" : ", with rotate ca")}.");
        return ExitCode.Success;
    }

    /// <summary>Returns a certificate with a server's names. After an adoption, the directory may not have its present one.</summary>
    private static X509Certificate2 ModelOf(ClusterDirectory cluster, string folder, TimeProvider time) =>
        !cluster.IsOfKubernetes && !File.Exists(Path.Join(folder, KeyPair))
            && cluster.Servers.Find(each => each.Folder == folder) is { } server
            ? X509Certificate2.CreateFromPem(cluster.KeyPairOf(NewServer.Of(server), time))
            : CertificateIn(Path.Join(folder, KeyPair));

    private static string AdviceFor(ClusterDirectory cluster) => cluster switch
    {
        { IsOfKubernetes: true } => "Give this file to kubectl apply. No pod needs a restart:",
        { IsAdopted: true } => "Check the names in each file. Put it into the cert_file and the key_file of its server, and reload:",
        _ => $"Copy each file over {Installed}/{KeyPair} of its server, which needs no restart:",
    };

    private static string Day(DateTimeOffset time) => time.ToString("yyyy-MM-dd", CultureInfo.InvariantCulture);
}
