return await RaftLog.Broker.BrokerProcess.RunAsync(args);
