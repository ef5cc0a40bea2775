using System.Security.Cryptography;
using System.Text;
using Praetor.Core.Acl;
using Praetor.Core.Codec;
using Praetor.Core.State.Acl;

namespace Praetor.Core.Import;

/// <summary>Tokens, policies, roles, auth methods and binding rules (consul-snapshot 4.8, 4.9, 4.10, 4.11). Secrets stay, and hashes are computed again.</summary>
internal sealed partial class AclImport(ImportContext context)
{
    private readonly HashSet<string> _legacyPolicies = [];
    private readonly HashSet<string> _secrets = [];
    private readonly HashSet<string> _methods = new(StringComparer.OrdinalIgnoreCase);
    private readonly List<BindingRule> _rules = [];

    private AclBatch Acl => context.State.Acl;

    public void AddToken(PackMap from)
    {
        // Before 1.4 the ID was the secret, and there was no accessor.
        bool isOld = from.Members.ContainsKey("ID");
        string secret = from.Without("ExpirationTTL", "AuthMethodNamespace").Required(isOld ? "ID" : "SecretID");
        AclToken token = WithGrants(from, isOld ? "Name" : "Description", new AclToken
        {
            AccessorId = from.Text("AccessorID") is { Length: > 0 } accessor ? accessor
                : secret == AclBuiltIn.AnonymousSecret ? AclBuiltIn.AnonymousAccessor : IdOf($"token {from.CreateIndex} {_secrets.Count}"),
            SecretId = secret,
            Name = isOld ? "" : from.Text("Name"),
            RoleIds = Links(from, "Roles"),
            IsLocal = from.Flag("Local"),
            AuthMethod = from.Text("AuthMethod"),
            ExpirationTime = from.Time("ExpirationTime"),
            CreateTime = from.Time("CreateTime") ?? default,
        });
        context.Claim("accessor", token.AccessorId);
        if (!_secrets.Add(secret))
            throw new FormatException("its secret occurs twice");
        string rules = from.Text("Rules");
        if (from.Text("Type") == "management")
            token = token.PolicyIds.Count > 0 ? token : token with { PolicyIds = [AclBuiltIn.GlobalManagement.Id] };
        else if (rules.Length > 0)
            token = token with { PolicyIds = [.. token.PolicyIds, PolicyOf(rules, token)] };
        if (token.PolicyIds.Contains(AclBuiltIn.GlobalManagement.Id) && !context.Options.IsMove)
            context.Report.Attention.Add("accessors of management tokens; the imported tokens replace those of the cluster", token.AccessorId);
        Touch("acl-tokens", token.ModifyIndex);
        Acl.Restore(token);
    }

    public void AddPolicy(PackMap from)
    {
        AclPolicyRecord policy = ReadPolicy(from.Having("ID").Having("Name"));
        if (from.Without("Hash").Long("Syntax") == 1)
        {
            policy = policy with { Rules = Translated(policy.Rules) };
            context.Report.Changed.Add("policies that are translated from the old rule language", policy.Name);
        }

        if (AclBuiltIn.FindPolicy(policy.Id) is { } builtIn && builtIn.Rules.Text != policy.Rules)
        {
            policy = policy with { Rules = builtIn.Rules.Text };
            context.Report.Changed.Add("built-in policies that get the current rules", policy.Name);
        }

        Store(policy);
    }

    public void AddRole(PackMap from)
    {
        AclRole role = WithGrants(from, "Description", new AclRole { Id = from.Required("ID"), Name = from.Required("Name") });
        context.Claim("role ID", role.Id);
        context.Claim("role name", role.Name);
        Touch("acl-roles", role.ModifyIndex);
        Acl.Restore(role);
    }

    public void AddMethod(PackMap from)
    {
        AuthMethod method = ReadMethod(from.Having("Name"));
        if (method.Type is not ("jwt" or "kubernetes" or "aws-iam"))
        {
            context.Report.LeftOut.Add("auth methods of types that Praetor does not have", $"{method.Name}: {method.Type}");
            return;
        }

        context.Claim("auth method", method.Name);
        Touch("acl-auth-methods", method.ModifyIndex);
        _methods.Add(method.Name);
        Acl.Restore(method);
    }

    public void AddRule(PackMap from)
    {
        context.Claim("rule ID", from.Required("ID"));
        Touch("acl-binding-rules", from.ModifyIndex);
        _rules.Add(ReadRule(from));
    }

    public void AddBootstrap(PackMap from) => context.Raise("acl-token-bootstrap", from.Flag("AllowBootstrap") ? 0 : from.ModifyIndex);

    public void Finish()
    {
        foreach (BindingRule rule in _rules)
        {
            if (_methods.Contains(rule.AuthMethod))
                Acl.Restore(rule);
            else
                context.Report.LeftOut.Add("binding rules without their auth method", rule.Id);
        }

        Acl.RestoreIndexes(context.IndexOf("acl-tokens"), context.IndexOf("acl-policies"), context.IndexOf("acl-roles"), context.IndexOf("acl-auth-methods"),
            context.IndexOf("acl-binding-rules"), context.IndexOf("acl-token-bootstrap"));
    }

    [Mapping(Except = "Hash")]
    private static partial AclPolicyRecord ReadPolicy(PackMap from);

    [Mapping]
    private static partial AuthMethod ReadMethod(PackMap from);

    private static string ConfigJsonOfMethod(PackMap from) => from.Json("Config") ?? "null";

    [Mapping]
    private static partial BindingRule ReadRule(PackMap from);

    private static string? BindVariableOfRule(PackMap from) => from.Optional("BindVars")?.Text("Name");

    private T WithGrants<T>(PackMap from, string descriptionField, T holder) where T : AclGrants => holder with
    {
        Description = from.Without("Hash").Text(descriptionField),
        PolicyIds = Links(from, "Policies"),
        ServiceIdentities = from.Objects("ServiceIdentities", static each => new ServiceIdentity(each.Text("ServiceName"), each.Texts("Datacenters") ?? [])) ?? [],
        NodeIdentities = from.Objects("NodeIdentities", static each => new NodeIdentity(each.Text("NodeName"), each.Text("Datacenter"))) ?? [],
        TemplatedPolicies = [.. (from.Objects("TemplatedPolicies", static each => each) ?? []).Where(HasEffect).Select(Templated)],
        CreateIndex = from.CreateIndex,
        ModifyIndex = from.ModifyIndex,
    };

    /// <summary>One template of 1.17 grants rights only in the experimental v2 catalog, which is not imported.</summary>
    private bool HasEffect(PackMap link)
    {
        if (link.Text("TemplateName") != "builtin/workload-identity")
            return true;
        context.Report.LeftOut.Add("links to the policy template builtin/workload-identity", link.Inner("TemplateVariables").Text("Name"));
        link.Members.Clear();
        return false;
    }

    private static TemplatedPolicy Templated(PackMap from) => AclTemplate.Find(from.Without("TemplateID").Text("TemplateName")) is { } template
        ? new TemplatedPolicy(template.Id, template.Name, from.Inner("TemplateVariables").Text("Name"), from.Texts("Datacenters") ?? [])
        : throw new FormatException($"there is no policy template {GoQuote.Quote(from.Text("TemplateName"))}");

    private static string[] Links(PackMap from, string name) => from.Objects(name, static link => link.Without("Name").Text("ID")) ?? [];

    /// <summary>A UUID that is the same in every import of a snapshot.</summary>
    private static string IdOf(string text) => new Guid(SHA256.HashData(Encoding.UTF8.GetBytes(text)).AsSpan(0, 16)).ToString();

    /// <summary>In the old rule language every name is a prefix. Invalid rules stay, and deny everything.</summary>
    private static string Translated(string old) => !AclRules.TryParse(old, out AclRules? rules, out _, isStored: true) ? old : string.Concat(rules.Items.Select(static rule =>
    {
        string intentions = rule.Intentions == AclLevel.None ? "" : $"  intentions = \"{rule.Intentions.Word()}\"\n";
        return AclRuleKey.HasNames(rule.Resource)
            ? $"{rule.Resource.Word()}_prefix {GoQuote.Quote(rule.Name)} {{\n  policy = \"{rule.Level.Word()}\"\n{intentions}}}\n"
            : $"{rule.Kind} = \"{rule.Level.Word()}\"\n";
    }));

    /// <summary>Returns the id of the policy for the rules of a legacy token. Tokens with the same rules share one.</summary>
    private string PolicyOf(string rules, AclToken token)
    {
        string id = IdOf(rules);
        if (_legacyPolicies.Add(id))
            Store(new AclPolicyRecord { Id = id, Name = $"legacy-{id}", Description = "Rules of legacy tokens", Rules = Translated(rules), CreateIndex = token.CreateIndex, ModifyIndex = token.CreateIndex });
        context.Report.Changed.Add("legacy tokens whose rules become a policy", token.AccessorId);
        return id;
    }

    /// <summary>Tables with index 0 count as unused, and snapshots omit them.</summary>
    private void Touch(string table, long index) => context.Raise(table, Math.Max(index, 1));

    private void Store(AclPolicyRecord policy)
    {
        context.Claim("policy ID", policy.Id);
        context.Claim("policy name", policy.Name);
        if (!AclRules.TryParse(policy.Rules, out _, out string? error, isStored: true))
            context.Report.Attention.Add("policies that deny everything until their rules are corrected", $"{policy.Name}: {error}");
        Touch("acl-policies", policy.ModifyIndex);
        Acl.Restore(policy);
    }
}
