using Praetor.Api.Config;
using Praetor.Api.Config.Schema;
using Praetor.Api.Manual.Generator;
using Praetor.Core.State.Limits;
using Praetor.Tests.Support;

namespace Praetor.Tests.Config;

/// <summary>What operators rely on from release to release. The files in Pinned are changed by hand, and only for a new setting.</summary>
public sealed class DeclaredSettingTests
{
    [Fact]
    public void No_default_changes()
    {
        AgentConfig unset = ConfigHarness.Good("{}");

        IEnumerable<string> defaults = DeclaredSetting.All.Where(static each => each.Default.Length == 0)
            .Where(each => each.ValueIn(unset) is not ("" or "false" or "0" or "0s")).Select(each => $"{each.Key} {each.ValueIn(unset)}")
            .Concat(StateLimit.All.Select(limit => $"limits.state.{limit.Name} {unset.Limits.State[limit]}"));

        string[] pinned = File.ReadAllLines(Repository.PathOf("tests/Api/Config/Pinned/defaults.txt"));
        Assert.Empty(defaults.Except(pinned));
        Assert.Empty(pinned.Except(defaults));
    }

    [Fact]
    public void Each_key_sets_the_value_that_declares_it() => Assert.Empty(DeclaredSetting.All
        .Where(static setting => setting.Members.Length > 0 && !Markdown.Expand(setting.Key).Any(key => Changes(setting, key)))
        .Select(static setting => setting.Key));

    /// <summary>Blocks have tests of their own.</summary>
    private static bool Changes(DeclaredSetting setting, string key) => DeclaredSetting.FieldOf(key).Type switch
    {
        ConfigType.BlockList or ConfigType.BlockMap or ConfigType.OpaqueList or ConfigType.OpaqueMap => true,
        var type => KeyEffectTests.Loads(key + (type == ConfigType.StringList ? ".0" : type == ConfigType.StringMap ? ".a" : ""))
            .Select(setting.ValueIn).Distinct().Skip(1).Any(),
    };
}
