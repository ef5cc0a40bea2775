using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Praetor.Api.Cli.Commands.Tls;
using Praetor.Api.Cli.Flags;
using Praetor.Api.Config;
using Praetor.Api.Hosting.Gossip;
using Praetor.Storage;
using static Praetor.Api.Cli.Commands.Init.ClusterFiles;

namespace Praetor.Api.Cli.Commands.Init;

/// <summary>init (cli 13).</summary>
internal sealed class InitCommand : ChangeCommand
{
    /// <summary>A common name has at most 64 characters, and that of a server is <c>server.DATACENTER.consul</c>.</summary>
    private const int MaxDatacenter = 50;

    private readonly StringFlag _servers;
    private readonly StringFlag _datacenter;
    private readonly StringFlag _kubernetes;
    private readonly BoolFlag _besidePackage;
    private readonly BoolFlag _sync;
    private readonly BoolFlag _adopt;
    private readonly List<ChangeFlag> _changes = [];

    /// <summary>Declares the flags.</summary>
    public InitCommand() : base(hasOut: false)
    {
        _servers = Declare(new StringFlag("servers", "Host names or addresses of the servers, separated by commas. Usually 3 or 5."));
        _datacenter = Declare(new StringFlag("datacenter", "Name of the datacenter.", unset: "dc1"));
        _kubernetes = Declare(new StringFlag("kubernetes", "In place of -servers: writes the Secrets of the chart for NAMESPACE/RELEASE."));
        _besidePackage = Declare(new BoolFlag("beside-package", $"Writes {BesidePackage}, and not the package's {Configuration}."));
        _sync = Declare(new BoolFlag("sync", "Gives the cluster and its members the secrets and the servers of the directory."));
        _adopt = Declare(new BoolFlag("adopt", "Builds or refreshes the directory from the running cluster at -http-addr."));
        Offer("add-server", "Servers to add, separated by commas.", ServerChanges.AddAsync);
        Offer("remove-server", "Server to remove. If it runs, it leaves first.", ServerChanges.RemoveAsync);
        Offer("replace-server", "Lost server to set up anew, or OLD=NEW for another host in its place.", ServerChanges.ReplaceAsync);
        Offer("readdress-server", "Server whose name has a new address, or SERVER=ADDRESS.", ServerChanges.ReaddressAsync);
        Offer("add-client", "Node names of clients that get tokens of their own, separated by commas.", ClientTokens.AddAsync);

        void Offer(string name, string help, Func<Change, string, Task> plan) =>
            _changes.Add(new(name, Declare(new StringFlag(name, help)), plan));
    }

    /// <inheritdoc/>
    public override string Usage => "init [options]";

    /// <inheritdoc/>
    public override string Description => """
        Writes the files of a new cluster: one directory for each server and one for all clients, with a gossip key,
        TLS, access control and its tokens, the mesh, backups and metrics. It contacts no machine and overwrites nothing.

            $ consul init -servers s1.example.com,s2.example.com,s3.example.com

        Later, it changes the running cluster from that directory, and the files of the members over ssh. Each change
        can be repeated.

            $ consul init -add-server s4.example.com,s5.example.com -dry-run

        With a management token and -ca-file, -adopt builds that directory for any running cluster.
        """;

    /// <inheritdoc/>
    public override Task<int> RunAsync(CliCall call, CancellationToken cancellation)
    {
        List<ChangeFlag> asked = _changes.FindAll(change => change.Flag.IsSet(call.Flags));
        int count = asked.Count + (_sync.Get(call.Flags) ? 1 : 0);
        bool adopts = _adopt.Get(call.Flags), hasAlso = HasAlso(call), isPlain = count == 0 && !HasChangeFlags(call) && !hasAlso;
        bool isOfNew = _servers.IsSet(call.Flags) || _datacenter.IsSet(call.Flags) || _besidePackage.IsSet(call.Flags)
            || _kubernetes.IsSet(call.Flags);
        if (isPlain && !adopts && !HasClientFlags(call) && !HasFormat(call))
            return CreateAsync(call, cancellation);
        if (isPlain && adopts && !isOfNew && call.Arguments.Count == 0)
            return ReportAsync(call, report => new Adoption(call.Io, DirectoryOf(call), SettingsOf(call), report, cancellation).RunAsync());
        if (count != 1 || isOfNew || adopts || (hasAlso && asked.Count > 0))
        {
            return Task.FromResult(call.Io.Fail("Give either the flags of a new cluster (-servers or -kubernetes, -datacenter, "
                + "-beside-package), or one change such as -add-server, with -dry-run, -ssh, -skip or -timeout. "
                + "-also needs -sync, and -adopt stands alone."));
        }

        if (call.TooMany(0) is { } surplus)
            return Task.FromResult(call.Io.Fail(surplus));
        return asked is [var (name, flag, plan)] && flag.Get(call.Flags) is var value
            ? ChangeAsync(call, $"init -{name} {Word(value)}", change => plan(change, value), cancellation)
            : ChangeAsync(call, "init -sync", change => ServerChanges.SyncAsync(change, IsDryRun(call)), cancellation);
    }

    private async Task<int> CreateAsync(CliCall call, CancellationToken cancellation)
    {
        (CliIo io, string datacenter) = (call.Io, _datacenter.Get(call.Flags));
        string directory = DirectoryOf(call), file = _besidePackage.Get(call.Flags) ? BesidePackage : Configuration;
        if ((UsageProblem(call, datacenter) ?? PlaceProblem(io, directory)) is { } problem)
            return io.Fail(problem);
        try
        {
            string path = Path.GetFullPath(io.PathOf(directory));
            if (_kubernetes.IsSet(call.Flags))
            {
                var secrets = KubernetesSecrets.Parse(_kubernetes.Get(call.Flags));
                Create(path, io.Time, (draft, signer) => secrets.WriteAll(draft, signer, datacenter, io.Time));
                io.Out.WriteLine(secrets.Instructions(Word(directory), datacenter, io.ProgramName));
                return ExitCode.Success;
            }

            List<NewServer> servers = await ServerList.ReadAsync(_servers.Get(call.Flags), GossipPools.ResolveAsync, cancellation)
                .ConfigureAwait(false);
            Create(path, io.Time, (draft, signer) => WriteAll(draft, signer, file, datacenter, servers, io.Time));
            io.Out.WriteLine(Instructions(Word(directory), file, servers, io.ProgramName));
            return ExitCode.Success;
        }
        catch (FormatException refused)
        {
            return io.Fail(refused.Message);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or CryptographicException)
        {
            return io.Fail($"{directory} was not created: {failure.Message}\nChoose a writable place with free space, with -dir.");
        }
    }

    private string? UsageProblem(CliCall call, string datacenter) =>
        _kubernetes.IsSet(call.Flags) && (call.Arguments.Count > 0 || _servers.IsSet(call.Flags) || _besidePackage.IsSet(call.Flags))
            ? "-kubernetes goes only with -datacenter and -dir"
        : call.Arguments.Count > 0 || (_servers.Get(call.Flags).Length == 0 && !_kubernetes.IsSet(call.Flags))
            ? "Name the servers in one list without spaces, for example -servers s1.example.com,s2.example.com,s3.example.com"
        : datacenter.Length > MaxDatacenter ? $"-datacenter can have at most {MaxDatacenter} characters"
        : ConfigRules.CheckName("-datacenter", datacenter, canBeEmpty: false);

    private static string? PlaceProblem(CliIo io, string directory) =>
        directory.Length == 0 ? "-dir cannot be empty"
        : Path.Exists(io.PathOf(directory))
            ? $"{directory} exists already, and may hold the only keys of a cluster. Choose another directory with -dir. "
                + $"To renew certificates, run {io.ProgramName} tls cert renew."
        : Path.GetDirectoryName(Path.GetFullPath(io.PathOf(directory))) is var parent && !Directory.Exists(parent)
            ? $"The directory {parent} does not exist. Create it, or choose another place with -dir."
        : null;

    /// <summary>Writes under another name first, so that the directory is complete or absent.</summary>
    private static void Create(string directory, TimeProvider time, Action<string, X509Certificate2> writeRest)
    {
        string draft = $"{directory}.{Path.GetRandomFileName()}";
        try
        {
            using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
            using X509Certificate2 root = AgentAuthority.CreateRoot(key, "", [], time, AgentAuthority.DefaultDays),
                signer = root.CopyWithPrivateKey(key);
            Write(Path.Join(draft, Authority), root.ExportCertificatePem() + "\n");
            Write(Path.Join(draft, AuthorityKey), key.ExportECPrivateKeyPem() + "\n");
            writeRest(draft, signer);
            Directory.Move(draft, directory);
        }
        finally
        {
            ClusterDirectory.Delete(draft);
        }

        DurableFile.SyncDirectory(Path.GetDirectoryName(directory)!);
    }

    private static void WriteAll(
        string directory, X509Certificate2 signer, string file, string datacenter, List<NewServer> servers, TimeProvider time)
    {
        var cluster = new NewCluster(datacenter, servers);
        (string trusted, string commonName) = (signer.ExportCertificatePem() + "\n", $"server.{datacenter}.consul");
        Write(Path.Join(directory, ManagementToken), cluster.Management + "\n");
        Write(Path.Join(directory, MetricsToken), cluster.Metrics + "\n");
        Write(Path.Join(directory, Clients, file), cluster.OfClients());
        Write(Path.Join(directory, Clients, Trusted), trusted);
        foreach (NewServer server in servers)
        {
            string folder = Path.Join(directory, Servers, server.Folder);
            Write(Path.Join(folder, file), cluster.Of(server));
            Write(Path.Join(folder, Trusted), trusted);
            Write(Path.Join(folder, KeyPair), NewKeyPair(signer, commonName, server.Names(commonName), time));
        }
    }

    private static string Instructions(string directory, string file, List<NewServer> servers, string program)
    {
        int width = 0;
        foreach (NewServer server in servers)
            width = Math.Max(width, $"{Servers}/{server.Folder}".Length);
        IEnumerable<string> copies = servers.Select(server =>
            $"  {directory}/{$"{Servers}/{server.Folder}".PadRight(width)}  to {server.Shown}");
        string first = servers[0].Host.Contains(':', StringComparison.Ordinal) ? $"[{servers[0].Host}]" : servers[0].Host;
        return $"""
            Copy the content of each directory to {Installed}, give it to the user consul, and start consul.service:
            {string.Join('\n', copies)}
              {directory}/{Clients.PadRight(width)}  to every other machine

            Open these ports:
              8300/tcp         on servers, for all agents
              8301/tcp+udp     on all machines, for all agents
              8302/tcp+udp     on servers, for servers
              8501/tcp         on servers, for operators and Prometheus
              21000-21255/tcp  on machines with services in the mesh, for each other

            Keep {directory} in a safe place. The servers' {file} hold the tokens, too. Copy these files to no agent:
              {directory}/{ManagementToken}         the token that may do everything
              {directory}/{MetricsToken}            the token for Prometheus
              {directory}/{AuthorityKey}  the key of the CA

            The API and the web UI are at https://{first}:8501.
            The certificates of the servers end in {AgentAuthority.DefaultAgentDays} days: {program} tls cert renew -dir={directory}
            """ + (servers.Count == 1 ? "\nWith one server, the cluster stops when that server does. Name three for production." : "");
    }

    private sealed record ChangeFlag(string Name, StringFlag Flag, Func<Change, string, Task> Plan);
}
