using RaftLog.Broker;
using RaftLog.Cli;

StandardStreams.FillGaps();
using var signals = new StopSignals(outlivesTerminal: false);
return await CliProgram.RunAsync(args, ProcessCliEnvironment.Create(), signals.Token);
