using System.Globalization;
using System.Text;
using System.Text.Json;
using Praetor.Api.Cli.Commands.Kv;
using Praetor.Api.Cli.Flags;
using Praetor.Api.Cli.Locks;
using Praetor.Api.Client;
using Praetor.Core.Background;
using Praetor.Core.Filtering;
using Praetor.Core.Json;

namespace Praetor.Api.Cli.Commands.Cluster;

/// <summary>exec (cli 9): runs something on many nodes.</summary>
internal sealed class ExecCommand : ClientCommand
{
    /// <summary>Agents that do not allow it stay silent, so the cause cannot be told for sure.</summary>
    private const string NoNode = """
        No node ran the command. Remote execution is off by default: an agent takes part only with disable_remote_exec = false.
        If that is set, check -node, -service, -tag and -wait, and that the agent's token may write the keys below -prefix.
        """;

    private readonly StringFlag _node;
    private readonly StringFlag _service;
    private readonly StringFlag _tag;
    private readonly StringFlag _prefix;
    private readonly BoolFlag _shell;
    private readonly DurationFlag _wait;
    private readonly DurationFlag _replication;
    private readonly BoolFlag _verbose;

    /// <summary>Declares the flags.</summary>
    public ExecCommand() : base(ClientFlagGroups.Server)
    {
        _node = Declare(new StringFlag("node", "Regular expression that the names of nodes must match."));
        _service = Declare(new StringFlag("service", "Regular expression that a service of the node must match."));
        _tag = Declare(new StringFlag("tag", "Regular expression that a tag of that service must match."));
        _prefix = Declare(new StringFlag("prefix", "KV prefix for requests and results.", unset: "_rexec"));
        _shell = Declare(new BoolFlag("shell", "Runs it in a shell. The default value is true.", unset: true));
        _wait = Declare(new DurationFlag("wait", "Exits after this time without output or a result from any "
            + "node.", TimeSpan.FromSeconds(2)));
        _replication = Declare(new DurationFlag("wait-repl", "Time for the command to reach all servers before nodes are asked to run it.", TimeSpan.FromMilliseconds(200)));
        _verbose = Declare(new BoolFlag("verbose", "Prints each step."));
    }

    /// <inheritdoc/>
    public override string Usage => "exec [options] [-|command...]";

    /// <inheritdoc/>
    public override string Description => """
        Runs a command, or a script from standard input, on all nodes whose agents allow it
        (disable_remote_exec = false) and shows what they print.

            $ consul exec -service=web uptime
        """;

    /// <inheritdoc/>
    public override async Task<int> RunAsync(CliCall call, CancellationToken cancellation)
    {
        var isScript = call.Arguments is ["-"];
        if (isScript && !_shell.Get(call.Flags))
            return call.Io.Fail("Cannot configure -shell=false when reading from stdin");
        if (call.Arguments.Count == 0)
            return call.FailWithHelp(this, "Must specify a command to execute");
        foreach (var (name, flag) in new[] { ("node", _node), ("service", _service), ("tag", _tag) })
        {
            if (!GoRegex.TryCompile(flag.Get(call.Flags), out _, out var error))
                return call.Io.Fail($"Failed to compile {name} filter regexp: {error}");
        }

        if (_tag.Get(call.Flags).Length > 0 && _service.Get(call.Flags).Length == 0)
            return call.Io.Fail("Cannot provide tag filter without service filter.");
        using var client = Connect(call);
        var self = await client.GetAsync(new ApiQuery("/v1/agent/self"), cancellation).ConfigureAwait(false);
        self.Require("Error querying Consul agent");
        var node = await FarNodeAsync(call, client, self, cancellation).ConfigureAwait(false);
        using var interrupts = new Interrupts(cancellation);
        try
        {
            return await ExecuteAsync(call, client, node, isScript, interrupts.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (interrupts.Token.IsCancellationRequested)
        {
            return ExitCode.Failure;
        }
    }

    /// <summary>Another datacenter does not know this agent's node, so one of its servers holds the session. Empty for the own.</summary>
    private async Task<string> FarNodeAsync(CliCall call, ConsulClient client, ApiAnswer self, CancellationToken cancellation)
    {
        var datacenter = Client.Datacenter(call.Flags);
        using var agent = self.ReadJson(out _);
        if (datacenter.Length == 0 || datacenter == agent?.RootElement.Field("Config").Text("Datacenter"))
            return "";
        var answer = await client.GetAsync(new ApiQuery("/v1/health/service/consul").WithFlag("passing"), cancellation)
            .ConfigureAwait(false);
        using var servers = answer.RequireJson("Failed to create session");
        return servers.RootElement is { ValueKind: JsonValueKind.Array } found && found.GetArrayLength() > 0
            ? found[0].Field("Node").Text("Node")
            : throw new CliFailure($"Failed to create session: {datacenter} has no healthy server, "
                + "or the token may not read the service consul and its nodes");
    }

    private async Task<int> ExecuteAsync(CliCall call, ConsulClient client, string node, bool isScript, CancellationToken cancellation)
    {
        var (session, error) = await LockSession.CreateAsync(client, call.Io.Time, "Remote Exec", "delete", cancellation, node)
            .ConfigureAwait(false);
        if (session is null)
            return call.Io.Fail($"Failed to create session: {error}");
        await using (session.ConfigureAwait(false))
        {
            Tell(call, $"Created remote execution session: {session.Id}");
            var path = $"{_prefix.Get(call.Flags)}/{session.Id}";
            try
            {
                var written = await client.PutAsync(new ApiQuery($"{KvCommands.PathOf(path)}/job").With("acquire", session.Id), Job(call, isScript), cancellation).ConfigureAwait(false);
                if (!written.IsTrue)
                    return call.Io.Fail($"Failed to create job file: {written.Error ?? "failed to acquire"}");
                Tell(call, "Uploaded remote execution spec");
                await call.Io.Time.Delay(_replication.Get(call.Flags), cancellation).ConfigureAwait(false);
                var fired = await client.PutAsync(Event(call), CompactJson.ObjectBytesOf(json =>
                {
                    json.Member("Prefix"u8, _prefix.Get(call.Flags));
                    json.Member("Session"u8, session.Id);
                }), cancellation).ConfigureAwait(false);
                using var answer = fired.ReadJson(out _);
                if (answer is null)
                    return call.Io.Fail($"Failed to fire event: {fired.Error}");
                Tell(call, $"Fired remote execution event: {answer.RootElement.Text("ID")}");
                return await new Results(this, call, client, path).FollowAsync(cancellation).ConfigureAwait(false);
            }
            finally
            {
                await session.FinishAsync(async limit => (await client.DeleteAsync(new ApiQuery(KvCommands.PathOf(path)).WithFlag("recurse"), limit).ConfigureAwait(false)).Error).ConfigureAwait(false);
            }
        }
    }

    private ApiQuery Event(CliCall call) => new ApiQuery("/v1/event/fire/_rexec")
        .WithOptional("node", _node.Get(call.Flags)).WithOptional("service", _service.Get(call.Flags)).WithOptional("tag", _tag.Get(call.Flags));

    private byte[] Job(CliCall call, bool isScript)
    {
        var script = isScript ? Convert.ToBase64String(call.Io.ReadInput()) : "";
        return CompactJson.ObjectBytesOf(json =>
        {
            if (!isScript && _shell.Get(call.Flags))
                json.Member("Command"u8, string.Join(' ', call.Arguments));
            if (!isScript && !_shell.Get(call.Flags))
            {
                json.Name("Args"u8);
                json.StringList(call.Arguments);
            }

            json.MemberIfNotEmpty("Script"u8, script);
            json.Member("Wait"u8, _wait.Get(call.Flags).Ticks * 100);
        });
    }

    private void Tell(CliCall call, string line)
    {
        if (_verbose.Get(call.Flags))
            call.Io.Out.WriteLine(CliOutput.Plain(line));
    }

    /// <summary>What nodes tell, until nothing has been heard for a while.</summary>
    private sealed class Results(ExecCommand command, CliCall call, ConsulClient client, string path)
    {
        private readonly HashSet<string> _seen = new(StringComparer.Ordinal);
        private int _acknowledged;
        private int _finished;
        private bool _hasFailed;

        public async Task<int> FollowAsync(CancellationToken cancellation)
        {
            var began = call.Io.Time.GetTimestamp();
            var heard = began;
            long index = 0;
            while (true)
            {
                var wait = command._wait.Get(call.Flags) * (_acknowledged > _finished ? 2 : 1);
                var left = wait - call.Io.Time.GetElapsedTime(heard);
                if (left <= TimeSpan.Zero)
                    break;
                var query = new ApiQuery(KvCommands.PathOf(path) + "/").WithFlag("keys");
                if (index > 0)
                    query.With("index", index.ToString(CultureInfo.InvariantCulture)).With("wait", string.Create(CultureInfo.InvariantCulture, $"{Math.Max(1, (long)left.TotalMilliseconds)}ms"));
                var answer = await client.GetAsync(query, cancellation).ConfigureAwait(false);
                using var json = answer.ReadJson(out string? error);
                // The clean-up may take long, so this is said first.
                if (json is null)
                    return call.Io.Fail($"Failed to read results: {error}");
                index = answer.Index;
                // The end of a node comes after its output, also when both are new.
                foreach (var key in json.RootElement.Elements().Select(static key => key.AsText()).Where(_seen.Add).OrderBy(static key => key.EndsWith("/exit", StringComparison.Ordinal)))
                {
                    if (await TakeAsync(key, cancellation).ConfigureAwait(false))
                        heard = call.Io.Time.GetTimestamp();
                }
            }

            call.Io.Out.WriteLine($"{_finished} / {_acknowledged} node(s) completed / acknowledged");
            if (_acknowledged == 0)
                call.Io.Error.WriteLine(NoNode);
            command.Tell(call, string.Create(CultureInfo.InvariantCulture, $"Completed in {call.Io.Time.GetElapsedTime(began).TotalSeconds:0.00} seconds"));
            return _hasFailed || _finished < _acknowledged ? ExitCode.Special : ExitCode.Success;
        }

        private async Task<bool> TakeAsync(string key, CancellationToken cancellation)
        {
            switch (key[(path.Length + 1)..].Split('/'))
            {
                case [var node, "ack"]:
                    _acknowledged++;
                    command.Tell(call, $"==> {node}: acknowledged");
                    return true;
                case [var node, "exit"]:
                    var code = Encoding.ASCII.GetString(await ReadAsync(key, cancellation).ConfigureAwait(false));
                    _finished++;
                    _hasFailed |= code != "0";
                    call.Io.Out.WriteLine(CliOutput.Plain($"==> {node}: finished with exit code {code}"));
                    return true;
                case [var node, "out", _]:
                    var output = Encoding.UTF8.GetString(await ReadAsync(key, cancellation).ConfigureAwait(false));
                    string prefix = $"    {CliOutput.Plain(node)}: ";
                    if (output.Length > 0)
                        call.Io.Out.WriteExactLine(string.Join('\n', output.Split('\n').Select(line => prefix + line)).TrimEnd());
                    else
                        command.Tell(call, $"==> {node}: heartbeat received");
                    return true;
                default:
                    return false;
            }
        }

        private async Task<byte[]> ReadAsync(string key, CancellationToken cancellation) =>
            (await client.GetAsync(new ApiQuery(KvCommands.PathOf(key)).WithFlag("raw"), cancellation).ConfigureAwait(false)).Body;
    }
}
