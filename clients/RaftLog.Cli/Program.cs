using RaftLog.Broker;
using RaftLog.Cli;

StandardStreams.ReserveClosedDescriptors();
using var signals = new StopSignals(ignoresSighup: false);
return await CliProgram.RunAsync(args, ProcessCliEnvironment.Create(), signals.Token);
