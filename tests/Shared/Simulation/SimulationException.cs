namespace Praetor.Tests.Simulation;

/// <summary>The simulation found a violation.</summary>
public sealed class SimulationException(string message, Exception cause) : Exception(message, cause);
