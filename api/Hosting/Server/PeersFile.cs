using System.Text.Json;
using Praetor.Core.Consensus;
using Praetor.Storage;

namespace Praetor.Api.Hosting.Server;

/// <summary>
/// <c>raft/peers.json</c>: an operator names the surviving servers in it after a majority was lost permanently (gossip-raft 5).
/// <code>[{"id": "UUID", "address": "10.0.0.1:8300", "non_voter": false}]</code>
/// If <c>peers.info</c> does not exist yet, the directory is new. A file found there then has another origin and is deleted.
/// </summary>
internal static class PeersFile
{
    private const string Explanation = """
        A server that starts with a file peers.json beside this one replaces its Raft configuration by what that file says,
        and then deletes it. It is meant for the day on which a majority of the servers is lost for good and at no other time:
        stop all servers that are left, put the same file into the raft directory of each, start them.

            [
              {"id": "a7454f88-15e8-40b8-8cee-39b2eba32b35", "address": "10.1.0.1:8300", "non_voter": false},
              {"id": "7250c43f-b599-4bea-aa03-c13582ab3aa2", "address": "10.1.0.2:8300", "non_voter": false}
            ]

        The id of a server is in the file node-id of its data directory. Entries that the lost servers alone had acknowledged
        may be missing afterwards, and entries that were never acknowledged may be there.

        To run a copy of a data directory apart from its original, give it another node-id and name only that one here: if no
        server of the file was in the cluster before, they become a cluster of their own, which is never merged with the original.

        """;

    /// <summary>Reads the servers in the file; null if it does not exist.</summary>
    /// <param name="directory">The raft directory. The explanation is written there.</param>
    /// <exception cref="InvalidDataException">The file is malformed.</exception>
    public static ClusterConfiguration? Read(string directory)
    {
        string path = PathIn(directory);
        string info = Path.Join(directory, "peers.info");
        if (!DurableFile.Exists(info))
        {
            DurableFile.Delete(path);
            DurableFile.Replace(info, System.Text.Encoding.ASCII.GetBytes(Explanation));
            return null;
        }

        return DurableFile.Exists(path) ? Parse(File.ReadAllBytes(path)) : null;
    }

    /// <summary>Deletes the file, so that it applies only once.</summary>
    public static void Forget(string directory) => DurableFile.Delete(PathIn(directory));

    private static string PathIn(string directory) => Path.Join(directory, "peers.json");

    private static ClusterConfiguration Parse(byte[] text)
    {
        var servers = new List<ServerMember>();
        try
        {
            using var document = JsonDocument.Parse(text);
            foreach (JsonElement each in document.RootElement.EnumerateArray())
            {
                bool isVoter = !each.TryGetProperty("non_voter", out JsonElement nonVoter) || !nonVoter.GetBoolean();
                servers.Add(new ServerMember(Text(each, "id"), Text(each, "address"), isVoter));
            }
        }
        catch (JsonException malformed)
        {
            throw new InvalidDataException(malformed.Message, malformed);
        }
        catch (InvalidOperationException malformed)
        {
            // For example, the list of addresses for old versions of Consul.
            throw new InvalidDataException("not a list of servers with id and address; peers.info beside it has an example", malformed);
        }

        return Refusal(servers) is { } refusal ? throw new InvalidDataException(refusal) : new ClusterConfiguration(servers);
    }

    private static string Text(JsonElement server, string name) => server.TryGetProperty(name, out JsonElement value) ? value.GetString() ?? "" : "";

    private static string? Refusal(List<ServerMember> servers)
    {
        foreach (ServerMember server in servers)
        {
            if (server.Id.Length == 0)
                return "empty ID in configuration";
            if (server.Address.Length == 0)
                return "empty address in configuration";
            if (servers.Count(other => other.Id == server.Id) > 1)
                return $"found duplicate ID in configuration: {server.Id}";
            if (servers.Count(other => other.Address == server.Address) > 1)
                return $"found duplicate address in configuration: {server.Address}";
        }

        return servers.Any(static server => server.IsVoter) ? null : "need at least one voter in configuration";
    }
}
