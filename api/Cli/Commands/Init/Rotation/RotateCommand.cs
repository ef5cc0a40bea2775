using Praetor.Api.Cli.Flags;

namespace Praetor.Api.Cli.Commands.Init.Rotation;

/// <summary>rotate gossip, rotate tokens and rotate ca (cli 13.2).</summary>
internal sealed class RotateCommand : ChangeCommand
{
    private readonly string _secret;
    private readonly BoolFlag? _option;

    public RotateCommand(string secret) : base(hasOut: true)
    {
        _secret = secret;
        _option = secret switch
        {
            "tokens" => Declare(new BoolFlag("all", "Also replaces the management token, the metrics token and those of single agents.")),
            "ca" => Declare(new BoolFlag("prepare", "Stops when all members trust both CAs, so that you can give both to other programs.")),
            _ => null,
        };
    }

    public override string Usage => $"rotate {_secret} [options]";

    public override string Description => _secret switch
    {
        "gossip" => "Replaces the gossip key.",
        "tokens" => "Replaces the tokens that agents share: that of the clients, and that for DNS. With -out, all that agents use.",
        _ => "Replaces the CA of the agents, and their certificates. The CA of the mesh stays.",
    } + """

        It changes the cluster, the directory of init, and over ssh the files of each live member. With -out it needs
        neither that directory nor ssh: it writes the files of each host, and exits with 3 until they are in use. The old
        secret stays valid until all members use the new one. After an interruption, run the same command again.
        """;

    public static CliCommand Group() => new GroupCommand("rotate <subcommand> [options]", "Replaces a secret, without a restart.");

    public override Task<int> RunAsync(CliCall call, CancellationToken cancellation)
    {
        if (call.TooMany(0) is { } surplus)
            return Task.FromResult(call.Io.Fail(surplus));
        bool hasOption = _option?.Get(call.Flags) == true;
        return ChangeAsync(call, $"rotate {_secret}{(!hasOption ? "" : _secret == "ca" ? " -prepare" : " -all")}", async change =>
        {
            List<ListedMember> members = await change.ConnectAsync();
            if (change.WasDone)
            {
                Repairs.AddForRepeat(change);
                return;
            }

            if (_secret == "tokens")
                await change.Others.NeedPrimaryAsync();
            change.NeedReports(members, writesTokens: _secret == "tokens", writesCertificates: _secret == "ca" && !hasOption);
            if (_secret == "tokens")
                await new TokenRotation(change, isForAll: hasOption).AddAsync();
            else if (_secret == "ca")
                await new AuthorityRotation(change).AddAsync(onlyPrepares: hasOption);
            else if (!await GossipRotation.TryAddAsync(change))
                throw new IOException("Gossip is not encrypted. Set encrypt on all agents first.");
            if (change.Folder is ClusterDirectory)
                change.Notes.Add($"Back up the directory {change.Shown} again.");
        }, cancellation);
    }
}
