using Praetor.Core.Acl;

namespace Praetor.Tests.Acl;

/// <summary>Rights and rules for tests.</summary>
internal static class TestRights
{
    /// <summary>Returns the rights of policies whose rules are separated by <c>|</c>.</summary>
    public static Authorizer Of(string policies, bool allowsByDefault) => new(
        policies.Split('|').Select(static (text, index) => new AclPolicy($"{index}", $"p{index}", "", AclRules.Known(text), [])),
        allowsByDefault);

    /// <summary>Returns rules that allow reading this many folders of keys below a prefix.</summary>
    public static string ManyRules(string prefix, int count = 200) =>
        string.Concat(Enumerable.Range(0, count).Select(number => $$"""key_prefix "{{prefix}}/{{number}}/" { policy = "read" } """));
}
