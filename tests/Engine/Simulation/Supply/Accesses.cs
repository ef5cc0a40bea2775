using System.Collections.Concurrent;
using System.Text;
using Praetor.Core.Json;
using Praetor.Core.Mesh.Intentions;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Plans.Access;

namespace Praetor.Tests.Simulation.Supply;

/// <summary>Intentions in a short form: <c>web=+</c> allows, <c>web=-</c> denies, and <c>web=-x,+y</c> has two permissions.</summary>
internal static class Accesses
{
    public static readonly string[] Callers = ["web", "cron", "other"], Paths = ["x", "y", "z"];

    private static readonly ConcurrentDictionary<string, Intention> s_read = [];

    /// <summary>A wildcard comes last, as its precedence has it.</summary>
    public static ServiceAccess Of(bool allowsByDefault, IEnumerable<string> rules, string service = "db") => new(service,
        new PlanAccess(allowsByDefault, [.. rules.OrderBy(static rule => rule[0] == '*').Select(rule => s_read.GetOrAdd(rule, Read))]));

    /// <summary>Returns a bit for each call that is admitted. It decides as the reference says, without the product's comparison.</summary>
    public static int Admitted(PlanAccess access)
    {
        int bits = 0;
        foreach (string caller in Callers)
        {
            Intention? first = access.Intentions.FirstOrDefault(each => each.SourceName == caller || each.SourceName == "*");
            foreach (string path in Paths)
            {
                string? action = first?.Action;
                if (first?.Permissions is { } all)
                    action = all.FirstOrDefault(each => each.Http!.PathExact == $"/{path}")?.Action;
                bool isAdmitted = action is null ? access.AllowsByDefault : action == "allow";
                bits = (bits << 1) | (isAdmitted ? 1 : 0);
            }
        }

        return bits;
    }

    private static Intention Read(string rule)
    {
        static string ActionOf(string part) => part[0] == '+' ? "allow" : "deny";
        string[] sides = rule.Split('=');
        IEnumerable<string> permissions = sides[1].Split(',')
            .Select(each => $"{{'Action':'{ActionOf(each)}','HTTP':{{'PathExact':'/{each[1..]}'}} }}");
        string effect = sides[1].Length == 1 ? $"'Action':'{ActionOf(sides[1])}'" : $"'Permissions':[{string.Join(',', permissions)}]";
        byte[] json = Encoding.UTF8.GetBytes($"[{{'SourceName':'{sides[0]}',{effect} }}]".Replace('\'', '"'));
        return Intention.ReadAll(new GoJsonReader(json).ReadAny())[0];
    }
}
