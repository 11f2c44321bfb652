return await RaftLog.Server.Launcher.BrokerProcess.RunAsync(args);
