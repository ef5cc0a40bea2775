using Praetor.Api.Cli.Flags;

namespace Praetor.Api.Cli.Commands.Init;

/// <summary>rotate gossip, rotate tokens and rotate ca (cli 13.2).</summary>
internal sealed class RotateCommand : ChangeCommand
{
    private readonly string _secret;
    private readonly BoolFlag? _option;

    public RotateCommand(string secret)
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
        "tokens" => "Replaces the two tokens that agents share: that of the clients, and that for DNS.",
        _ => "Replaces the CA of the agents, and the certificates of the servers. The CA of the mesh stays.",
    } + """

        It changes the cluster, the directory of init, and over ssh the files of each live member. The old secret stays
        valid until all of them use the new one. After an interruption, run the same command again.
        """;

    public static CliCommand Group() => new GroupCommand("rotate <subcommand> [options]",
        "Replaces a secret of a cluster that init has made, without a restart.");

    public override Task<int> RunAsync(CliCall call, CancellationToken cancellation)
    {
        if (call.TooMany(0) is { } surplus)
            return Task.FromResult(call.Io.Fail(surplus));
        bool hasOption = _option?.Get(call.Flags) == true;
        return ChangeAsync(call, $"rotate {_secret}{(!hasOption ? "" : _secret == "ca" ? " -prepare" : " -all")}", async change =>
        {
            Rotations.NeedReports(change, await change.ConnectAsync());
            if (_secret == "tokens")
                Rotations.AddTokens(change, isForAll: hasOption);
            else if (_secret == "ca")
                await Rotations.AddAuthorityAsync(change, onlyPrepares: hasOption);
            else
                await Rotations.AddGossipKeyAsync(change);
            change.Notes.Add($"Back up the directory {change.Shown} again.");
        }, cancellation);
    }
}
