using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Praetor.Api.Cli.Flags;
using Praetor.Api.Client;
using Praetor.Core.Codec;
using Praetor.Core.Json;

namespace Praetor.Api.Cli.Commands.Connect;

/// <summary>connect ca set-config (mesh 7.3).</summary>
internal sealed class CaSetConfigCommand : ClientCommand
{
    private readonly StringFlag _file;
    private readonly BoolFlag _force;

    /// <summary>Declares the flags.</summary>
    public CaSetConfigCommand() : base(ClientFlagGroups.Client | ClientFlagGroups.Server)
    {
        _file = Declare(new StringFlag("config-file", "File with the settings in JSON."));
        _force = Declare(new BoolFlag("force-without-cross-signing", "Change the root even if the old one cannot sign the new one. Connections fail until all proxies know the new root."));
    }

    /// <inheritdoc/>
    public override string Usage => "connect ca set-config [options]";

    /// <inheritdoc/>
    public override string Description => """
        Replaces the settings of the certificate authority. A new key or another provider changes the root.

            $ consul connect ca set-config -config-file=ca.json

        The file looks like this:

            {"Provider": "consul", "Config": {"LeafCertTTL": "72h"}}
        """;

    /// <inheritdoc/>
    public override async Task<int> RunAsync(CliCall call, CancellationToken cancellation)
    {
        call.IgnoreArguments();
        if (_file.Get(call.Flags) is not { Length: > 0 } path)
            return call.Io.Fail("The -config-file flag is required");
        if (GoFile.TryReadText(call.Io.PathOf(path), out string text) is { } unread)
            return call.Io.Fail($"Error reading config file: {unread}");
        byte[] body;
        try
        {
            body = BodyOf(call, text, _force.Get(call.Flags));
        }
        catch (GoJsonException malformed)
        {
            return call.Io.Fail($"Error parsing config file: {malformed.Message}");
        }

        using var client = Connect(call);
        var answer = await client.PutAsync(new ApiQuery("/v1/connect/ca/configuration"), body, cancellation).ConfigureAwait(false);
        return call.Confirm(answer, "Error setting CA configuration", "Configuration updated!");
    }

    /// <summary>Only the known settings are sent, because the agent refuses others.</summary>
    private static byte[] BodyOf(CliCall call, string text, bool force)
    {
        var json = TextArgument.OpenJson(text, call);
        var body = new JsonObject();
        List<string> unknown = [];
        if (json.BeginObject("api.CAConfig"))
        {
            while (json.NextField(out string name))
            {
                if (name == "provider")
                    body["Provider"] = json.ReadString();
                else if (name == "config")
                    body["Config"] = JsonNode.Parse(json.ReadRawCompact());
                else if (name == "state")
                    body["State"] = JsonNode.Parse(json.ReadRawCompact());
                else if (name == "forcewithoutcrosssigning")
                    force |= json.ReadBool();
                else
                {
                    unknown.Add(json.FieldName);
                    json.SkipValue();
                }
            }
        }

        // A change without Config resets all settings. A misspelt name must not cause that.
        if (unknown.Count > 0 && !body.ContainsKey("Config"))
            throw new GoJsonException($"Config is missing, and there is an unknown field {GoQuote.Quote(unknown[0])}");
        // The output of get-config has the indexes.
        foreach (string name in unknown.Except(["CreateIndex", "ModifyIndex"]))
            call.Warn($"the unknown field {GoQuote.Quote(name)} is ignored");
        body["ForceWithoutCrossSigning"] = force;
        return Encoding.UTF8.GetBytes(body.ToJsonString());
    }
}
