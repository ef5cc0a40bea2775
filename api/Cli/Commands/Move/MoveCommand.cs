using System.Text;
using System.Text.Json;
using Praetor.Api.Cli.Flags;
using Praetor.Api.Client;
using Praetor.Core.Codec;

namespace Praetor.Api.Cli.Commands.Move;

/// <summary>A step of the move from Consul (move 1): one request, which may take minutes, and its answer.</summary>
internal abstract class MoveCommand : ClientCommand
{
    /// <summary>The route of the status. The steps lie below it.</summary>
    protected const string Route = "/v1/operator/move";

    private readonly StringFlag _format;

    /// <summary>Declares the flags. There is no <c>-datacenter</c>: each datacenter is asked at an agent of its own.</summary>
    protected MoveCommand() : base(ClientFlagGroups.Client) =>
        _format = Declare(new StringFlag("format", "Output format: pretty or json. The default is pretty.", unset: "pretty"));

    /// <summary>What the command does, such as "starting the move".</summary>
    protected abstract string Doing { get; }

    /// <summary>PUT, unless the command only reads.</summary>
    protected virtual HttpMethod Method => HttpMethod.Put;

    /// <summary>A field that the answer must have.</summary>
    protected virtual string Mark => "Phase";

    /// <inheritdoc/>
    public override async Task<int> RunAsync(CliCall call, CancellationToken cancellation)
    {
        string format = _format.Get(call.Flags);
        call.RequireAtMost(0);
        if (format is not ("pretty" or "json"))
            return call.Io.Fail($"Invalid format {GoQuote.Quote(format)}: use pretty or json");
        using ConsulClient client = Connect(call);
        ApiAnswer answer;
        using (new Progress(call.Io, () => char.ToUpperInvariant(Doing[0]) + Doing[1..]))
            answer = await client.SendAsync(Method, QueryOf(call), null, cancellation).ConfigureAwait(false);
        using JsonDocument? json = answer.ReadJson(out _);
        if (json is null || json.RootElement.Text(Mark).Length == 0)
            return call.Io.Fail($"Error {Doing}: {Explain(answer)}");

        if (format == "json")
            call.Io.Out.WriteExactLine(IndentedJson.Format(json.RootElement.GetRawText(), "  "));
        else
            call.Io.Out.Write(TextOf(call, json.RootElement));
        return IsStopped(json.RootElement) ? ExitCode.Special : ExitCode.Success;
    }

    /// <summary>The flag of the steps that need not wait for everybody.</summary>
    protected static ListFlag GiveUp() => new("give-up", "Proceeds despite the obstacles of this node or subject. Repeatable.");

    /// <summary>The flag for what Consul cannot tell.</summary>
    protected static StringFlag EnvoyVersion() => new("envoy-version", "The version of the oldest Envoy that runs, such as 1.36.4.");

    /// <summary>The request for a step, with what it gives up.</summary>
    protected static ApiQuery QueryOf(string step, string[] givenUp, string envoy = "")
    {
        var query = new ApiQuery($"{Route}/{step}");
        foreach (string name in givenUp)
            query.With("give-up", name);
        return envoy.Length > 0 ? query.With("envoy-version", envoy) : query;
    }

    /// <summary>The request.</summary>
    protected abstract ApiQuery QueryOf(CliCall call);

    /// <summary>The answer for a person, with its last line end.</summary>
    protected virtual string TextOf(CliCall call, JsonElement answer) => MoveText.Of(answer, showsAll: false);

    /// <summary>Whether the answer means exit code 2.</summary>
    protected virtual bool IsStopped(JsonElement answer) => false;

    private string Explain(ApiAnswer answer)
    {
        string said = Encoding.UTF8.GetString(answer.Body).TrimEnd();
        string outcome = Method == HttpMethod.Get ? "" : "\nRun `praetor move status` to see where the move stands.";
        return answer.Status switch
        {
            403 => $"{said}\nPass {(Method == HttpMethod.Get ? "a token with operator:read" : "a management token")}"
                + " in -token or CONSUL_HTTP_TOKEN.",
            404 => "the asked agent does not run Praetor.\n"
                + "Install Praetor on that host, or ask another agent with -http-addr.",
            409 => $"{said}\nNothing has changed.",
            500 => said + outcome,
            _ => (answer.Error ?? "the answer is not about a move") + outcome,
        };
    }
}
