using RaftLog.Cli;
using RaftLog.Server.Launcher;

StandardStreams.ReserveClosedDescriptors();
using var signals = new StopSignals(ignoresSighup: false);
return await CliProgram.RunAsync(args, ProcessCliEnvironment.Create(BrokerProcess.RunAsync), signals.Token);
