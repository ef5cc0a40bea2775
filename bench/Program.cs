using BenchmarkDotNet.Running;
using Praetor.Bench.Fleet;
using Praetor.Bench.Mvcc;

switch (args)
{
    case ["fleet", .. var options]:
        return await FleetBench.RunAsync(options);
    case [BareLoop.SenderCommand, var address, var sockets]:
        BareLoop.Send(address, sockets);
        return 0;
    default:
        BenchmarkSwitcher.FromAssembly(typeof(OrderedIndexBench).Assembly).Run(args);
        return 0;
}
