using Praetor.Api.Config.Schema;
using Praetor.Core.Json;

namespace Praetor.Api.Cli.Commands.Services;

/// <summary>
/// Turns a service's block of a configuration file into the body of a registration: keys of blocks in CamelCase, content of maps as it is. The ID of a
/// service's check has another name there (http-agent 2.11). Tokens stay behind: the request's own token counts. Pure.
/// </summary>
internal static class ServiceRegistrationBody
{
    private const string Token = "token";

    /// <summary>The body.</summary>
    public static byte[] Of(ConfigValue service) =>
        CompactJson.BytesOf(json => WriteBlock(json, service, AgentSchema.Root.Find("services")!.Block!));

    private static void WriteBlock(GoJsonWriter json, ConfigValue block, ConfigBlock schema, bool isCheck = false)
    {
        json.BeginObject();
        foreach (var (key, value) in block.Members)
        {
            if (key == Token)
                continue;
            json.Name(key == "id" && isCheck ? "CheckID" : CamelCase(key));
            WriteField(json, value, schema.Find(key)!);
        }

        json.EndObject();
    }

    private static void WriteField(GoJsonWriter json, ConfigValue value, ConfigField field)
    {
        switch (field.Type)
        {
            case ConfigType.Block:
                WriteBlock(json, value, field.Block!, isCheck: field.Name == "check");
                break;
            case ConfigType.BlockList:
                json.BeginArray();
                foreach (var item in value.Items)
                    WriteBlock(json, item, field.Block!, isCheck: field.Name == "checks");
                json.EndArray();
                break;
            case ConfigType.BlockMap:
                json.BeginObject();
                foreach (var (name, item) in value.Members)
                {
                    json.Name(name);
                    WriteBlock(json, item, field.Block!);
                }

                json.EndObject();
                break;
            default:
                json.Any(ConfigBlockValues.ToJson(value));
                break;
        }
    }

    /// <summary>tagged_addresses to TaggedAddresses; the agent matches names in any case, so ID and TLS need no rule of their own.</summary>
    private static string CamelCase(string key) => string.Concat(key.Split('_').Select(word => word.Length == 0 ? "" : char.ToUpperInvariant(word[0]) + word[1..]));
}
