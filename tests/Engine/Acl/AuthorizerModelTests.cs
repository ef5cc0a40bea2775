using System.Text;
using Praetor.Core.Acl;

namespace Praetor.Tests.Acl;

/// <summary>The compiled authorizer against the words of the reference, which walk over all rules each time (acl 3.2).</summary>
public class AuthorizerModelTests
{
    private static readonly AclLevel[] s_accesses = [AclLevel.Read, AclLevel.List, AclLevel.Write];

    [Slow]
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Random_rules_decide_as_the_reference_says(int seed)
    {
        var random = new Random(seed);
        int denied = 0;
        int asked = 0;
        for (int round = 0; round < 1_000; round++)
        {
            bool allowsByDefault = random.Next(2) == 0;
            string[] policies = [.. Enumerable.Range(0, random.Next(1, 4)).Select(_ => string.Join('\n', Enumerable.Range(0, random.Next(5)).Select(_ => Rule(random))))];
            Authorizer authorizer = TestRights.Of(string.Join('|', policies), allowsByDefault);
            AclRule[] rules = [.. policies.SelectMany(text => AclRules.Known(text).Items)];
            for (int question = 0; question < 40; question++)
            {
                string name = Name(random);
                AclLevel access = s_accesses[random.Next(3)];
                AclLevel least = access == AclLevel.List ? AclLevel.Read : access;
                string context = $"seed {seed} round {round}: {access} on '{name}', default {allowsByDefault}, {string.Join(" | ", policies)}";
                (AclRight Right, bool Expected)[] cases =
                [
                    (new(AclResource.Key, access, name), Allows(rules, AclResource.Key, access, name, allowsByDefault)),
                    (new(AclResource.Key, AclLevel.Write, name, AclScope.Tree), AllowsTree(rules, name, allowsByDefault)),
                    (new(AclResource.Service, least, name), Allows(rules, AclResource.Service, least, name, allowsByDefault)),
                    (new(AclResource.Intention, least, name), AllowsIntention(rules, least, name, allowsByDefault)),
                    (new(AclResource.Service, least, "", AclScope.All), AllowsAll(rules, least, allowsByDefault)),
                    (new(AclResource.Service, least, "", AclScope.Any), AllowsAny(rules, least, allowsByDefault)),
                ];
                foreach ((AclRight right, bool expected) in cases)
                {
                    Assert.True(authorizer.Allows(right) == expected, $"{right} {right.Scope}: {context}");
                    AclExplanation explanation = authorizer.Explain(right);
                    Assert.Equal(expected, explanation.IsAllowed);
                    if (explanation.Decisive is null)
                        Assert.True(expected == allowsByDefault, $"{right} {right.Scope}: {context}");
                    else if (right.Resource != AclResource.Intention)
                        Assert.True(Grants(explanation.Decisive.Rule.Level, right.Access) == expected, $"{right} {right.Scope}: {context}");
                }

                Assert.Equal(Allows(rules, AclResource.Key, access, name, allowsByDefault), authorizer.MissingKey(access, Encoding.UTF8.GetBytes(name)) is null);
                asked++;
                denied += cases[0].Expected ? 0 : 1;
            }
        }

        Assert.InRange(denied, asked / 5, asked * 4 / 5);
    }

    private static bool Grants(AclLevel level, AclLevel access) => level != AclLevel.Deny && level >= access;

    /// <summary>Of all rules for one label the strongest; null without any.</summary>
    private static AclLevel? Merged(AclRule[] rules, AclResource resource, string label, bool isPrefix)
    {
        AclLevel[] levels = [.. rules.Where(rule => rule.Resource == resource && rule.Name == label && rule.IsPrefix == isPrefix).Select(rule => rule.Level)];
        foreach (AclLevel level in new[] { AclLevel.Deny, AclLevel.Write, AclLevel.List, AclLevel.Read })
        {
            if (levels.Contains(level))
                return level;
        }

        return null;
    }

    private static AclLevel? LongestPrefix(AclRule[] rules, AclResource resource, string name) =>
        Enumerable.Range(0, name.Length + 1).Reverse().Select(length => Merged(rules, resource, name[..length], isPrefix: true)).FirstOrDefault(level => level is not null);

    private static bool Allows(AclRule[] rules, AclResource resource, AclLevel access, string name, bool allowsByDefault) =>
        (Merged(rules, resource, name, isPrefix: false) ?? LongestPrefix(rules, resource, name)) is { } level ? Grants(level, access) : allowsByDefault;

    private static bool AllowsTree(AclRule[] rules, string prefix, bool allowsByDefault) =>
        rules.Where(rule => rule.Resource == AclResource.Key && rule.Name.StartsWith(prefix, StringComparison.Ordinal)).All(rule => Merged(rules, AclResource.Key, rule.Name, rule.IsPrefix) == AclLevel.Write)
        && (LongestPrefix(rules, AclResource.Key, prefix) is { } level ? level == AclLevel.Write : allowsByDefault);

    /// <summary>The prefix "" or the default grants it, and no narrower rule denies it.</summary>
    private static bool AllowsAll(AclRule[] rules, AclLevel access, bool allowsByDefault) =>
        (Merged(rules, AclResource.Service, "", isPrefix: true) is { } level ? Grants(level, access) : allowsByDefault)
        && rules.Where(rule => rule.Resource == AclResource.Service).All(rule => Grants(Merged(rules, AclResource.Service, rule.Name, rule.IsPrefix)!.Value, access));

    private static bool AllowsAny(AclRule[] rules, AclLevel access, bool allowsByDefault) =>
        (Merged(rules, AclResource.Service, "", isPrefix: true) is null && allowsByDefault)
        || rules.Where(rule => rule.Resource == AclResource.Service).Any(rule => Grants(Merged(rules, AclResource.Service, rule.Name, rule.IsPrefix)!.Value, access));

    /// <summary>Intentions as rules of their own: stated ones win, else they follow the merged rule of the service.</summary>
    private static bool AllowsIntention(AclRule[] rules, AclLevel access, string name, bool allowsByDefault)
    {
        AclRule[] derived = [.. rules.Where(rule => rule.Resource == AclResource.Service).Select(rule =>
        {
            AclLevel[] stated = [.. rules.Where(other => other.Resource == AclResource.Service && other.Name == rule.Name && other.IsPrefix == rule.IsPrefix && other.Intentions != AclLevel.None).Select(other => other.Intentions)];
            AclLevel ofService = Merged(rules, AclResource.Service, rule.Name, rule.IsPrefix) == AclLevel.Deny ? AclLevel.Deny : AclLevel.Read;
            return rule with { Resource = AclResource.Intention, Level = stated.Length == 0 ? ofService : stated.Contains(AclLevel.Deny) ? AclLevel.Deny : stated.Contains(AclLevel.Write) ? AclLevel.Write : AclLevel.Read };
        })];
        return Allows(derived, AclResource.Intention, access, name, allowsByDefault);
    }

    private static string Name(Random random) => string.Concat(Enumerable.Range(0, random.Next(5)).Select(_ => "ab\u00e9"[random.Next(3)]));

    private static string Rule(Random random)
    {
        string kind = random.Next(2) == 0 ? "_prefix" : "";
        string[] levels = ["read", "write", "deny", "list"];
        return random.Next(2) == 0
            ? $"key{kind} \"{Name(random)}\" {{ policy = \"{levels[random.Next(4)]}\" }}"
            : $"service{kind} \"{Name(random)}\" {{ policy = \"{levels[random.Next(3)]}\" {(random.Next(2) == 0 ? $"intentions = \"{levels[random.Next(3)]}\"" : "")} }}";
    }
}
