using Xunit.v3;

namespace Praetor.Tests;

// All.proj chooses the tests of a tier by these traits (tests/README.md).

/// <summary>Keeps a test or a class out of the first tier, because it takes more than about a second or starts whole agents.</summary>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Method)]
public sealed class SlowAttribute : Attribute, ITraitAttribute
{
    public IReadOnlyCollection<KeyValuePair<string, string>> GetTraits() => [new("Tier", "Slow")];
}

/// <summary>Marks a test or a class of the second tier that CI runs for each change, because it guards data, locks or access.</summary>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Method)]
public sealed class EssentialAttribute : Attribute, ITraitAttribute
{
    public IReadOnlyCollection<KeyValuePair<string, string>> GetTraits() => [new("Essential", "true")];
}

/// <summary>Runs a test or a class in both tiers: with few seeds in the first, and with its usual number in the second.</summary>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Method)]
public sealed class SeededAttribute : Attribute, ITraitAttribute
{
    public IReadOnlyCollection<KeyValuePair<string, string>> GetTraits() => [new("Tier", "Seeded")];
}

/// <summary>Takes a test with a whole agent or cluster into the first tier, where it stands for a feature that README names.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class FeatureAttribute(string name) : Attribute, ITraitAttribute
{
    public string Name => name;

    public IReadOnlyCollection<KeyValuePair<string, string>> GetTraits() => [new("Tier", "Feature"), new("Feature", name)];
}
