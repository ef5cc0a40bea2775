using System.Text;
using System.Text.Json;
using Praetor.Api.Http.Ui;
using Praetor.Core.Acl;
using Praetor.Core.State;
using Praetor.Core.State.Kv;
using Praetor.Tests.Support;

namespace Praetor.Tests.Http.Kv;

/// <summary>Lists of folders pass over keys. Here they are compared with lists that look at each key.</summary>
public sealed class KvFolderTests
{
    private const string Letters = "ab/-";

    [Slow]
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Folders_show_and_count_exactly_the_keys_that_a_token_may_read(int seed)
    {
        var random = new Random(seed);
        var callers = new RuledCallers(Enumerable.Range(0, 30).ToDictionary(static n => $"t{n}", _ => RandomRules(random)));
        await using TestServer server = await TestServer.StartAsync(
            new TestServerOptions { Callers = callers, Map = static (routes, _) => KvLevelEndpoint.Map(routes) });
        for (int round = 0; round < 120; round++)
        {
            for (int writes = round == 0 ? 1500 : 2; writes > 0; writes--)
            {
                byte[] key = Encoding.ASCII.GetBytes(Name(random, 6));
                CommandBuffer write =
                    random.Next(5) == 0 ? new DeleteKey(key, null).Encode() : new SetKey(key, 0, null, new byte[random.Next(9)]).Encode();
                await server.Runtime.ProposeAsync(write, CancellationToken.None);
            }

            (string token, string prefix, string separator) = ($"t{round % 30}", Name(random, 2), round % 3 == 0 ? "a/" : "/");
            Authorizer rights = callers.CallerOf(token)!.Authorizer;
            (string Key, KvEntry Entry)[] all = [.. server.Runtime.Root.Kv.Scan(Encoding.ASCII.GetBytes(prefix))
                .Select(static pair => (Encoding.ASCII.GetString(pair.Key.Span), pair.Value))];
            (string Key, KvEntry Entry)[] visible = [.. all.Where(row => rights.KeyRead(Encoding.ASCII.GetBytes(row.Key)))];

            string path = Uri.EscapeDataString(prefix);
            Reply keys = await server.GetAsync($"/v1/kv/{path}?keys&separator={separator}&token={token}");
            Reply level = await server.GetAsync($"/v1/internal/ui/kv/{path}?token={token}");

            string[] names = [.. visible.Select(row => Cut(row.Key, prefix, separator)).Distinct()];
            Assert.Equal(names.Length == 0 ? "" : JsonSerializer.Serialize(names), keys.Body);
            IEnumerable<string> rows = visible.GroupBy(row => Cut(row.Key, prefix, "/")[prefix.Length..], static row => row.Entry).Select(
                static row => $"[\"{row.Key.TrimEnd('/')}\",{(row.Key.EndsWith('/') ? "true" : "false")},{row.Count()},"
                    + $"{row.Sum(static entry => entry.ValueLength)},0,\"\",{row.Max(static entry => entry.ModifyIndex)}]");
            Assert.Equal($"{{\"rows\":[{string.Join(',', rows)}],\"more\":false}}", level.Body);
            Assert.All([keys, level],
                reply => Assert.Equal(visible.Length < all.Length, reply.Header("X-Consul-Results-Filtered-By-ACLs") is not null));
        }
    }

    private static string Name(Random random, int maxLength) => "k" + random.GetString(Letters, random.Next(maxLength + 1));

    private static string Cut(string key, string prefix, string separator) =>
        key.IndexOf(separator, prefix.Length, StringComparison.Ordinal) is >= 0 and int at ? key[..(at + separator.Length)] : key;

    private static string RandomRules(Random random) => string.Join('\n', Enumerable.Range(0, random.Next(1, 25))
        .Select(_ => $"{(random.Next(3) == 0 ? "key" : "key_prefix")} \"{Name(random, 4)}\"").Distinct()
        .Select(rule => $"{rule} {{ policy = \"{(random.Next(3) == 0 ? "deny" : "read")}\" }}"));
}
